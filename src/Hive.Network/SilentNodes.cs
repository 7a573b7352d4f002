using Hive.Network.Routes;

namespace Hive.Network;

/// <summary>
/// Finds the nodes that have answered probes and no longer do. One that has never answered may have a
/// firewall that drops only the probes. Pure.
/// </summary>
internal sealed class SilentNodes
{
    /// <summary>More than <see cref="PathChoice"/> needs to try the tunnel.</summary>
    public const int Rounds = 4;

    /// <summary>For each node that has answered before, the rounds in a row without an answer.</summary>
    private readonly SortedDictionary<string, int> _missed = new(StringComparer.Ordinal);
    private bool _wasCutOff;

    /// <summary>Takes the results of one round, and returns the silent nodes.</summary>
    /// <param name="watched">The nodes that should answer.</param>
    /// <param name="answering">Those with a working path.</param>
    /// <param name="isolated">Those that are known to be silent, perhaps from before this drone's start.</param>
    public string[] After(IReadOnlySet<string> watched, IReadOnlySet<string> answering, IEnumerable<string> isolated)
    {
        // While no node answered, the fault was probably here. Those rounds count against no other node.
        if (_wasCutOff && answering.Count > 0)
        {
            foreach (string node in _missed.Keys.Except(isolated).ToArray()) _missed[node] = 0;
        }
        _wasCutOff = answering.Count == 0;
        foreach (string node in isolated) _missed.TryAdd(node, Rounds);
        foreach (string node in answering) _missed.TryAdd(node, 0);
        foreach ((string node, int missed) in _missed.ToArray())
        {
            _missed[node] = watched.Contains(node) && !answering.Contains(node) ? Math.Min(missed + 1, Rounds) : 0;
        }
        return [.. _missed.Where(node => node.Value == Rounds).Select(node => node.Key)];
    }
}
