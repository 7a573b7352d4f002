using Hive.Simulation.Machines;

namespace Hive.Simulation.Stalls;

/// <summary>
/// A client that watches through one member. It moves only if that member ends the watch, dies, or
/// does not answer at all. It does not judge the member's progress itself.
/// </summary>
internal sealed class FollowingNode(IReadOnlyList<SimMember> members, SimMember first, TimeSpan start)
{
    private SimMember _member = first;
    private TimeSpan _heard = start;

    /// <summary>The newest entry whose changes the node has got.</summary>
    public LogIndex Seen { get; private set; }

    public int Moves { get; private set; }

    public void Look(TimeSpan now)
    {
        if (_member.IsPaused && now - _heard < Drone.Shell.QueenPatience.Longest) return;
        bool hasEnded = _member.EndedWatchesAt > _heard;
        _heard = now;
        if (!hasEnded && _member is { IsUp: true, IsPaused: false, Core.Stall.IsOutdated: false })
        {
            if (_member.Store!.AppliedIndex > Seen) Seen = _member.Store.AppliedIndex;
            return;
        }
        _member = members[(int)_member.Id.Value % members.Count];
        Moves++;
    }
}
