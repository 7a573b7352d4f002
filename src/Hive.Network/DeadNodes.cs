namespace Hive.Network;

/// <summary>
/// Finds the nodes that this node takes as dead while no queen can decide that. A node that has never
/// answered counts too, because this machine may be the only one that started after a power cut. Pure.
/// </summary>
internal sealed class DeadNodes
{
    /// <summary>Returned queens need time to end the sessions of dead nodes. The verdicts hold for this many rounds.</summary>
    public const int HandOverRounds = 30;

    private Dictionary<string, int> _missed = [];
    private HashSet<string> _dead = [];
    private int _roundsLeft;

    /// <summary>Takes the nodes that have not answered in one round, and returns the dead ones.</summary>
    public IReadOnlySet<string> After(IEnumerable<string> unanswered, bool hasQueens)
    {
        _missed = unanswered.ToDictionary(node => node, node => Math.Min(_missed.GetValueOrDefault(node) + 1, SilentNodes.Rounds));
        _roundsLeft = hasQueens ? Math.Max(_roundsLeft - 1, 0) : HandOverRounds;
        IEnumerable<string> silent = _missed.Where(node => node.Value == SilentNodes.Rounds).Select(node => node.Key);
        if (hasQueens) silent = _roundsLeft > 0 ? silent.Intersect(_dead) : [];
        _dead = [.. silent];
        return _dead;
    }
}
