using Hive.Api.Protocol;
using Hive.Api;
using Hive.Api.Drones;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Features.Queens;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;
using Hive.Upgrades;

namespace Hive.Features.Upgrades;

/// <summary>Reads what the planner of upgrades needs, and writes what it decides.</summary>
internal sealed class UpgradeRecords(
    IQueen queen, StoreClient store, ObjectStorage storage, QueenProbe probe, UpgradeSeal seal, ApiServerOptions options) : IDisposable
{
    private static readonly byte[] Key = KeySpace.Bytes(UpgradeSeal.Key);

    /// <summary>Each renewal of a drone asks for the record, so its seal is checked only after a change.</summary>
    private readonly Published<UpgradeView> _applied = new(queen, [UpgradeSeal.Key], at => new(seal.Read(at), []));

    /// <summary>The record that this queen has applied, if it needs the machines.</summary>
    public UpgradeRecord? Active => Read(storage.Local) is { } record && record.NeedsMachines(options.Time.GetUtcNow()) ? record : null;

    /// <summary>True while there is an <see cref="Active"/> record. This is cheap, and may lag by a moment.</summary>
    public bool IsWanted => _applied.Current.Record?.NeedsMachines(options.Time.GetUtcNow()) == true;

    /// <summary>Completes at the next change of the record. Read it before <see cref="IsWanted"/>.</summary>
    public Task Changed => _applied.Changed;

    public UpgradeRecord? Read(StoreSnapshot at) => seal.Read(at);

    public void Dispose() => _applied.Dispose();

    /// <summary>Applies a decision to the newest record. An unchanged record is not written.</summary>
    public async Task<Outcome<UpgradeView>> ChangeAsync(Func<UpgradeView, Outcome<UpgradeView>> decide, CancellationToken cancellation)
    {
        for (int attempt = 0; attempt <= options.Limits.ConflictRetries; attempt++)
        {
            ProbedQueen[] queens = await probe.AskAsync(cancellation);
            if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            var before = new UpgradeView(Read(at), [.. queens.Select(HealthOf), .. NodesOf(at)]);
            if (!decide(before).TryGet(out UpgradeView? after, out error)) return error;
            if (after.Record is null || UpgradeJson.Write(after.Record).SequenceEqual(UpgradeJson.Write(before.Record))) return after;
            if (!(await WriteAsync(at, after.Record, cancellation)).TryGet(out Revision? written, out error)) return error;
            if (written is not null && at.Get(Key) is not null) return after;
        }
        return StatusErrors.Unavailable("too many machines report at the same time; try again");
    }

    /// <summary>A missing key is only created, because the seal needs the revision of that.</summary>
    private async Task<Outcome<Revision?>> WriteAsync(StoreSnapshot at, UpgradeRecord record, CancellationToken cancellation)
    {
        byte[] value = at.Get(Key) is { } pair
            ? seal.Write(record with { Changed = options.Time.GetUtcNow() }, pair.CreateRevision, pair.Version + 1)
            : [];
        var write = new TxnOperation(
            [ObjectStorage.Unchanged(UpgradeSeal.Key, at.Get(Key)?.ModRevision ?? Revision.Zero)], [new PutOperation(Key, value)], []);
        return ObjectWriter.Committed(await store.MutateAsync(new MutateCommand(write) { IsEssential = true }, cancellation));
    }

    private MemberHealth HealthOf(ProbedQueen probed)
    {
        bool isWell = probed is { Problem: "", Seen.State: "leader" or "follower" or "learner" };
        return new(new(probed.Member.Name, IsQueen: true), isWell ? null : $"{probed.Seen.State}: {probed.Problem}".TrimEnd(':', ' '),
            Votes: !probed.Member.IsLearner, Leads: probed.Member.Id == queen.Status.Leader);
    }

    private IEnumerable<MemberHealth> NodesOf(StoreSnapshot at) =>
        from node in storage.Scan<Node>(at, "")
        let isReady = NodeReadiness.IsReady(node)
        let hasSession = Sessions.Find(at, node.Name) is not null
        select new MemberHealth(new(node.Name, IsQueen: false), isReady && hasSession ? null : "is not Ready");
}
