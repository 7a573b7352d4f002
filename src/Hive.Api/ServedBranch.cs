using Hive.Api.Branches;
using Hive.Api.Http;
using Hive.Api.Webhooks;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api;

/// <summary>A copy of the cluster with its own object server.</summary>
internal sealed class ServedBranch : IDisposable
{
    /// <summary>A branch keeps only the history that its watchers need.</summary>
    private static readonly Retention Brief = Retention.Default with { PercentOfLive = 5, FreeBytes = 1 << 20 };

    private readonly StoreMeter _meter;
    private readonly ObjectServer _server;

    /// <param name="hasRoom">False while the branch must not grow.</param>
    public ServedBranch(StoreBranch state, IQueen of, ApiServerOptions options, DecodedKeys decoded, Func<bool> hasRoom)
    {
        state.Apply(new SetRetentionCommand(Brief));
        Origin = state.Store.Snapshot();
        _meter = new StoreMeter(state.Store, decoded);
        Staged = options.IsTransaction ? new StagedWrites(state.Store.Revision) : null;
        Queen = new BranchQueen(state, of, hasRoom) { Applied = Staged is null ? null : Staged.Add };
        _server = new ObjectServer(Queen, options);
    }

    public BranchQueen Queen { get; }

    /// <summary>The state before the first write to the branch.</summary>
    public StoreSnapshot Origin { get; }

    /// <summary>The cluster's revision that was copied. Rights are checked as for that past state.</summary>
    public required long MadeAt { get; init; }

    /// <summary>The user who made it, if no role gives that user the path <c>/branches</c>. Otherwise null.</summary>
    public string? Guest { get; init; }

    /// <summary>Null unless the branch was made for a transaction.</summary>
    public StagedWrites? Staged { get; }

    public IReadOnlyList<IEndpoint> Endpoints => _server.Endpoints;

    /// <summary>The kinds of the branch, with the definitions that were applied to it.</summary>
    public Objects.ResourceCatalog Kinds => _server.Served.Current;

    /// <summary>Shows the writes of a plan's controllers to webhooks and policies, as dry runs.</summary>
    public ControllerReviews Reviews => _server.Reviews;

    /// <summary>The estimated memory, including the objects that a plan decodes.</summary>
    public long Bytes => _meter.Footprint is var now ? now.Present + now.History : 0;

    /// <summary>The number of requests in progress. The table's lock protects it.</summary>
    public int Requests { get; set; }

    /// <summary>When the last request ended.</summary>
    public long UsedAt { get; set; }

    public void Dispose() => _server.Dispose();
}
