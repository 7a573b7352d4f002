using Hive.Queen.Core;
using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation.Renewals;

/// <summary>Injects the faults of the scenario "sessions".</summary>
internal sealed class SessionNemesis(
    Timeline timeline, SimRandom random, Cluster cluster, IReadOnlyList<CallingDrone> drones, IReadOnlyList<LeaseHolder> holders)
{
    private bool _isHealed;

    public void Start(SessionFault fault)
    {
        switch (fault)
        {
            case SessionFault.SlowDisks:
                (double shortest, double longest) = random.Pick([(0.1, 0.1), (1, 1), (3, 3), (0.3, 8), (8.0, 12.0)]);
                SetDisks(shortest, longest);
                break;
            case SessionFault.SlowNetwork:
                TimeSpan way = Seconds(0.1, 0.15);
                cluster.Network.Faults = SimNetwork.Healthy with { Shortest = way * 0.9, Longest = way };
                break;
            case SessionFault.CommonPauses: Repeat(PauseAll); break;
            case SessionFault.LevelChanges: Repeat(ChangeLevel); break;
            case SessionFault.LeaderChanges: Repeat(ChangeLeader); break;
            default:
                SetDisks(0.001, random.Pick([0.002, 0.5, 2]));
                DelayRenewals();
                Repeat(Depose);
                foreach (CallingDrone drone in drones) Repeat(() => Silence(drone));
                foreach (LeaseHolder holder in holders) Repeat(() => Silence(holder));
                break;
        }
    }

    public void Heal()
    {
        _isHealed = true;
        SetDisks(0.0001, 0.001);
        cluster.Network.Faults = SimNetwork.Healthy;
    }

    /// <param name="strike">Returns how long its fault lasts.</param>
    private void Repeat(Func<TimeSpan> strike) => timeline.After(Seconds(2, 8), () =>
    {
        if (!_isHealed) timeline.After(strike(), () => Repeat(strike));
    });

    private void SetDisks(double shortest, double longest)
    {
        foreach (SimMember member in cluster.Members)
        {
            member.DiskLatency = (TimeSpan.FromSeconds(shortest), TimeSpan.FromSeconds(longest * 1.01));
        }
    }

    private void DelayRenewals() => cluster.Network.Faults = SimNetwork.Healthy with
    {
        LossPerMille = 10,
        DuplicatesPerMille = 50,
        Late = [typeof(RenewalRequest), typeof(RenewalResponse), typeof(LeaseRequest), typeof(LeaseResponse)],
        LateBy = TimeSpan.FromSeconds(6),
        LatePerMille = random.Pick([0, 200, 800]),
    };

    private TimeSpan PauseAll()
    {
        TimeSpan length = Seconds(0.5, 45);
        foreach (SimMember member in cluster.Members) member.Pause(length + Seconds(0, 0.5));
        foreach (CallingDrone drone in drones) drone.SilentUntil = timeline.Now + length + Seconds(0, 0.5);
        return length;
    }

    private TimeSpan ChangeLevel()
    {
        if (cluster.Leader is not { } leader) return TimeSpan.Zero;
        if (leader.Core!.Level < FormatLevel.Sessions) cluster.MakeVersionsKnown();
        else leader.Put(new QueenInput.ChangeMembership(0, MembershipChange.Of(new SetAttributes(leader.Id, default))));
        return TimeSpan.Zero;
    }

    private TimeSpan ChangeLeader()
    {
        if (cluster.Leader is not { } leader) return TimeSpan.Zero;
        if (random.OneIn(2)) leader.Crash();
        else leader.Put(new QueenInput.Transfer(0, MemberId.None));
        TimeSpan length = Seconds(0.1, 5);
        timeline.After(length, leader.Start);
        return length;
    }

    /// <summary>A paused leader wakes up behind the partition, and still believes that it leads.</summary>
    private TimeSpan Depose()
    {
        if (cluster.Leader is not { } leader || random.OneIn(4)) return ChangeLeader();
        TimeSpan length = Seconds(1, 10);
        if (random.OneIn(2)) leader.Pause(length * 0.8);
        foreach (SimMember other in cluster.Members)
        {
            cluster.Network.Cut(other.Id, leader.Id);
            cluster.Network.Cut(leader.Id, other.Id);
        }
        timeline.After(length, cluster.Network.Heal);
        return length;
    }

    private TimeSpan Silence(CallingDrone drone)
    {
        TimeSpan length = Seconds(2.5, 6);
        drone.SilentUntil = timeline.Now + length;
        return length;
    }

    private TimeSpan Silence(LeaseHolder holder)
    {
        TimeSpan length = random.Between(holder.Life * 0.6, holder.Life * 1.2);
        holder.SilentUntil = timeline.Now + length;
        return length;
    }

    private TimeSpan Seconds(double from, double to) => random.Between(TimeSpan.FromSeconds(from), TimeSpan.FromSeconds(to));
}
