using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation.Checkers;

/// <summary>Checks that a member never serves less than it had applied, also across restarts.</summary>
internal sealed class RestartChecker
{
    private readonly Dictionary<SimMember, Entry> _newest = [];

    /// <param name="newest">The entry at the index of the member's store. Null if the store is empty.</param>
    public void Started(SimMember member, Entry? newest)
    {
        // A member that has lost data serves nothing until it is rebuilt. Other promises check that it notices the loss.
        bool awaitsRepair = member.HasDamage && member.Remembers;
        bool hasLost = _newest.TryGetValue(member, out Entry? before) && !member.HoldsDurably(before) && !awaitsRepair;
        if (hasLost) _newest.Remove(member);
        Reached(member, newest);
    }

    /// <summary>Called whenever the member's store has changed.</summary>
    public void Reached(SimMember member, Entry? newest)
    {
        LogIndex index = newest?.Index ?? LogIndex.Zero;
        if (_newest.TryGetValue(member, out Entry? before) && before.Index > index)
        {
            Violation.Unless(!member.ServesItsStore, "never-serves-less-than-applied",
                () => $"member {member.Id} serves the state of entry {index}, and had applied {before}");
        }
        else if (newest is not null)
        {
            _newest[member] = newest;
        }
    }
}
