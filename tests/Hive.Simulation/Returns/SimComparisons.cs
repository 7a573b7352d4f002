using Hive.Queen.Shell;
using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Returns;

/// <summary>Runs production's comparison of states on each machine, over the simulated network.</summary>
internal sealed class SimComparisons : TimeProvider
{
    private readonly Timeline _timeline;
    private readonly Cluster _cluster;
    private readonly Dictionary<SimMember, StateComparison> _running = [];

    public SimComparisons(Timeline timeline, Cluster cluster)
    {
        (_timeline, _cluster) = (timeline, cluster);
        foreach (SimMember member in cluster.Members.Where(member => member.IsUp)) Start(member);
        cluster.CameUp += Start;
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _timeline.Now.Ticks;

    public StateComparison Of(SimMember member) => _running[member];

    private void Start(SimMember member)
    {
        RaftNode raft = member.Core!.Raft;
        _running[member] = new StateComparison(
            member.Options,
            member.Store!,
            () => raft.IsRebuilding ? null : raft.Membership,
            (to, digest) => Send(member, to, digest),
            difference => member.Later(TimeSpan.Zero, () => member.Condemn(difference)),
            this);
        PlanLook(member);
    }

    private void PlanLook(SimMember member) => member.Later(member.World.Limits.FirstComparison, () =>
    {
        Of(member).Look();
        PlanLook(member);
    });

    private void Send(SimMember from, MemberId to, StateDigest digest)
    {
        foreach (Member peer in from.Core!.Raft.Reach)
        {
            if (peer.Id == from.Id || !(to.IsNone || to == peer.Id)) continue;
            _cluster.Network.Carry(from, peer, receiver => Of(receiver).Take(from.Id, digest));
        }
    }
}
