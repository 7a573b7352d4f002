using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation.Stalls;

internal enum HalfFault { StalledDisk, SlowDisk, FullDisk, ReadOnlyDisk, StuckApply, Deaf, Mute, CutOff, FlappingLink, NoEntries, Pause }

/// <summary>Causes the faults of the scenario "stalls".</summary>
internal sealed class HalfFaults(Timeline timeline, SimRandom random, Cluster cluster)
{
    /// <summary>Starts a fault, and plans its end.</summary>
    public void Strike(HalfFault fault, SimMember victim, TimeSpan length)
    {
        TimeSpan end = timeline.Now + length;
        var (latency, room) = (victim.DiskLatency, victim.Disk.Room);
        switch (fault)
        {
            case HalfFault.StalledDisk: victim.DiskStalledUntil = end; break;
            case HalfFault.SlowDisk: victim.DiskLatency = (TimeSpan.FromSeconds(0.2), TimeSpan.FromSeconds(random.Between(1, 6))); break;
            case HalfFault.FullDisk: victim.Disk.Room = 0; break;
            case HalfFault.ReadOnlyDisk: victim.Disk.IsReadOnly = true; break;
            case HalfFault.StuckApply: victim.ApplyStuckUntil = end; break;
            case HalfFault.FlappingLink: Flap(victim, end, isDown: true); break;
            case HalfFault.NoEntries: cluster.Network.Starved = victim.Id; break;
            case HalfFault.Pause: victim.Pause(length); break;
            default: Cut(victim, inward: fault != HalfFault.Mute, outward: fault != HalfFault.Deaf); break;
        }
        timeline.After(length, () =>
        {
            (victim.DiskLatency, victim.Disk.Room, victim.Disk.IsReadOnly) = (latency, room, false);
            cluster.Network.Starved = MemberId.None;
            cluster.Network.Heal();
            victim.Start();
        });
    }

    private void Cut(SimMember victim, bool inward, bool outward)
    {
        foreach (SimMember other in cluster.Members)
        {
            if (inward) cluster.Network.Cut(other.Id, victim.Id);
            if (outward) cluster.Network.Cut(victim.Id, other.Id);
        }
    }

    private void Flap(SimMember victim, TimeSpan end, bool isDown)
    {
        if (timeline.Now >= end) return;
        if (isDown) Cut(victim, inward: true, outward: true);
        else cluster.Network.Heal();
        TimeSpan longest = TimeSpan.FromSeconds(isDown ? 4 : random.Pick([0.05, 2]));
        timeline.After(random.Between(TimeSpan.Zero, longest), () => Flap(victim, end, !isDown));
    }
}
