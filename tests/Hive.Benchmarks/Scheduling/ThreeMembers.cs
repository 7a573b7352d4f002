using System.Collections.Immutable;
using System.Net;
using Hive.Control;
using Hive.Control.Shell;
using Hive.Platform;
using Hive.Queen;
using Hive.Store;
using Hive.TestKit;

namespace Hive.Benchmarks.Scheduling;

/// <summary>
/// Three queens in this process, each with a journal on disk, connections over TCP, and a control
/// plane.
/// </summary>
internal sealed class ThreeMembers : IAsyncDisposable
{
    private const int Size = 3;
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-scheduling-").FullName;
    private readonly List<QueenServer> _queens = [];
    private readonly List<ControlLoop> _loops = [];

    /// <summary>Counts the transactions of the control plane that committed.</summary>
    public CommitCounter Commits { get; } = new();

    public QueenServer Leader => _queens.First(queen => queen.Status.IsLeader);

    public static async Task<ThreeMembers> StartAsync(CancellationToken cancellation)
    {
        var cluster = new ThreeMembers();
        int[] ports = [.. FreePorts.Take(Size)];
        ImmutableArray<QueenMember> members = [.. ports.Select(
            (port, i) => new QueenMember(new MemberId((ulong)i + 1), $"queen-{i + 1}", [$"tcp://127.0.0.1:{port}"], [], false))];
        for (int i = 0; i < Size; i++)
        {
            cluster._queens.Add(await QueenServer.StartAsync(new QueenOptions
            {
                Disk = new LinuxDisk(Path.Combine(cluster._folder, $"queen-{i + 1}")),
                Cluster = new ClusterId(0xBEE),
                Self = members[i].Id,
                Name = members[i].Name,
                InitialMembers = members,
                PeerListen = new IPEndPoint(IPAddress.Loopback, ports[i]),
            }, cancellation));
        }
        while (!cluster._queens.Any(queen => queen.Status.IsLeader)) await Task.Delay(10, cancellation);
        return cluster;
    }

    /// <summary>
    /// Starts the control plane on every member: first on the followers, which only update their
    /// model, and then on the leader.
    /// </summary>
    public async Task StartControlAsync(Func<ControllerCatalog> controllers, CancellationToken cancellation)
    {
        foreach (QueenServer queen in _queens.OrderBy(queen => queen.Status.IsLeader))
        {
            // The followers have read the state when the leader starts.
            if (queen.Status.IsLeader) await UntilIdleAsync(cancellation);
            var loop = new ControlLoop(new Host(queen, Commits), controllers(), ControlLimits.Default, null);
            loop.Start();
            _loops.Add(loop);
        }
    }

    private static async Task UntilIdleAsync(CancellationToken cancellation)
    {
        TimeSpan look = TimeSpan.FromMilliseconds(200), used;
        do
        {
            used = Environment.CpuUsage.TotalTime;
            await Task.Delay(look, cancellation);
        }
        while (Environment.CpuUsage.TotalTime - used > look / 5);
    }

    public async Task StopControlAsync()
    {
        foreach (ControlLoop loop in _loops) await loop.DisposeAsync();
        _loops.Clear();
    }

    /// <summary>Writes or deletes keys, many in one log entry.</summary>
    public async Task ApplyAsync(IEnumerable<Operation> operations, CancellationToken cancellation)
    {
        const int together = 256;
        foreach (Operation[] chunk in operations.Chunk(together))
        {
            var header = new DecisionHeader(Leader.Status.Term, 0, Revision.Zero, Leader.Now, 0);
            ProposalResult result = await Leader.ProposeControlAsync(
                new ControlBatchCommand(header, [new GuardedTransaction([], [.. chunk], [])]), cancellation);
            if (result.Code != QueenCode.Ok) throw new InvalidOperationException($"the cluster does not take its load: {result.Code}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopControlAsync();
        foreach (QueenServer queen in _queens) await queen.KillAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private sealed class Host(QueenServer queen, CommitCounter commits) : IControlHost
    {
        public KeyValueStore Store => queen.Store;

        public Stamp Now => queen.Now;

        public async ValueTask<ControlScope> WaitForLeadershipAsync(CancellationToken cancellation)
        {
            LeadershipScope scope = await queen.WaitForLeadershipAsync(cancellation);
            return new ControlScope(scope.Term, scope.FirstOfTerm, scope.Lost);
        }

        public ValueTask<(int Code, ReadOnlyMemory<byte> Body)> AskAsync(string path, CancellationToken cancellation) =>
            throw new NotSupportedException("no controller here asks the API server");

        public ValueTask<ControlInput.Reviewed> ReviewAsync(PlanReview review, CancellationToken cancellation) =>
            ValueTask.FromResult(review.Unchanged);

        public async ValueTask<ControlProposal> ProposeAsync(ControlBatchCommand batch, CancellationToken cancellation)
        {
            ProposalResult result = await queen.ProposeControlAsync(batch, cancellation);
            if (result.Applied?.Result is ControlBatchResult outcome)
            {
                commits.Add(outcome.Outcomes.Count(one => one == DecisionOutcome.Committed));
            }
            BatchFate fate = result.Code switch
            {
                QueenCode.Ok => BatchFate.Applied,
                QueenCode.LeaderChanged or QueenCode.TimedOut => BatchFate.Unknown,
                _ => BatchFate.NotProposed,
            };
            return new ControlProposal(fate, result.Applied);
        }
    }
}

/// <summary>A counter for several threads, with the time of its last change.</summary>
internal sealed class CommitCounter
{
    private long _count;
    private long _lastAt;

    public long Count => Interlocked.Read(ref _count);

    /// <summary>Stopwatch time of the last commit.</summary>
    public long LastAt => Interlocked.Read(ref _lastAt);

    public void Add(int commits)
    {
        Interlocked.Exchange(ref _lastAt, System.Diagnostics.Stopwatch.GetTimestamp());
        Interlocked.Add(ref _count, commits);
    }
}
