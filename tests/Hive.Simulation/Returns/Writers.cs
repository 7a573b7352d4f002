using System.Text;
using Hive.Histories;
using Hive.Queen;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Returns;

/// <summary>Writes new keys through any member that knows a leader, and remembers in which epoch each was acknowledged.</summary>
internal sealed class Writers(Timeline timeline, SimRandom random, Cluster cluster)
{
    private readonly List<(byte[] Key, ClusterEpoch Epoch)> _acknowledged = [];
    private int _written;

    public bool IsPaused { get; set; }

    public TimeSpan LongestPause { get; init; } = TimeSpan.FromMilliseconds(150);

    public int Acknowledged => _acknowledged.Count;

    /// <summary>No other client writes or deletes these keys.</summary>
    public static bool IsOwnKey(ReadOnlySpan<byte> key) => key.StartsWith("w"u8);

    public void Start() => timeline.After(random.Between(TimeSpan.FromMilliseconds(5), LongestPause), () =>
    {
        if (!IsPaused) Write();
        Start();
    });

    /// <summary>Unless a machine has gone back since the owner's last decision, that cluster works and has all of its writes.</summary>
    public void CheckLatestEpoch(QueenOwner owner)
    {
        if (owner.HasLostDataInLatestEpoch) return;
        ClusterEpoch latest = owner.LatestEpoch;
        SimMember? leader = cluster.Members.FirstOrDefault(member => member.IsLeader && member.Core!.Raft.Epoch == latest);
        Violation.Unless(leader is not null, "recovered-cluster-works", () => $"no member leads the epoch {latest.Value}");
        StoreSnapshot state = leader!.Store!.Snapshot();
        foreach ((byte[] key, _) in _acknowledged.Where(write => write.Epoch == latest))
        {
            Violation.Unless(state.Get(key) is not null, "recovered-cluster-keeps-its-writes",
                () => $"member {leader.Id} lacks {Encoding.UTF8.GetString(key)}");
        }
    }

    private void Write()
    {
        SimMember[] serving = [.. cluster.Members.Where(Serves)];
        if (serving.Length == 0) return;
        SimMember member = random.Pick(serving);
        byte[] key = Encoding.UTF8.GetBytes(FormattableString.Invariant($"w{++_written}"));
        member.Propose(new MutateCommand(new PutOperation(key, key, LeaseId.None)), answer =>
        {
            if (answer.Code == QueenCode.Ok) _acknowledged.Add((key, member.Core!.Raft.Epoch));
        });
    }

    private static bool Serves(SimMember member) =>
        member is { IsUp: true, Address.Segment: 0, Core.Raft: { IsRebuilding: false, Leader.IsNone: false } };
}
