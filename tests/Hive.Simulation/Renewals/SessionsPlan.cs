using Hive.Simulation.World;

namespace Hive.Simulation.Renewals;

internal enum SessionFault
{
    /// <summary>Each sync of each member is slow.</summary>
    SlowDisks,

    /// <summary>All round trips take up to 300 ms.</summary>
    SlowNetwork,

    /// <summary>All machines pause together, and their clocks run on.</summary>
    CommonPauses,

    /// <summary>The format level falls and rises.</summary>
    LevelChanges,

    /// <summary>Leaders crash and hand over.</summary>
    LeaderChanges,

    /// <summary>Leaders are cut off or paused, messages are late, and drones fall silent. Only safety is checked.</summary>
    Partitions,
}

/// <summary>The choices of one seed. Consecutive seeds go through all faults.</summary>
internal sealed record SessionsPlan(SessionFault Fault, int Members, TimeSpan Length) : IPlan
{
    public Faults Faults => Faults.None;

    public bool KeepsSessions => Fault != SessionFault.Partitions;

    /// <summary>A paused drone cannot know that the queens were paused too, so it must stop its fenced pods.</summary>
    public bool KeepsFencedPods => KeepsSessions && Fault != SessionFault.CommonPauses;

    public static SessionsPlan Draw(RunOptions options, SimRandom random)
    {
        SessionFault[] faults = Enum.GetValues<SessionFault>();
        SessionFault fault = faults[options.Seed % (ulong)faults.Length];
        return new SessionsPlan(fault, random.Pick([3, 3, 5]), options.Length ?? TimeSpan.FromSeconds(90));
    }

    public override string ToString() => $"{Members} members, {Fault}";
}
