using Hive.Queen.Core;
using Hive.Simulation.Machines;

namespace Hive.Simulation.Stalls;

/// <summary>Replaces the thread that watches the loop of a member.</summary>
internal sealed class SimWatchdog(SimMember member)
{
    private readonly LoopJudge _judge = new(member.World.Limits);

    /// <summary>True once it has found the loop blocked, and has sent the clients away.</summary>
    public bool HasShed { get; private set; }

    /// <param name="onlyLoopPauses">False if a pause of the member stops this thread too.</param>
    public void Look(bool onlyLoopPauses)
    {
        if (member.Core is not { } core || (member.IsPaused && !onlyLoopPauses)) return;
        HasShed |= _judge.Look(core.Turns, member.Membership.Members.Length, member.World.Timeline.Now) is { IsOutdated: true };
    }
}
