using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>
/// Remembers the images of pods whose successors may wait for this node. The drone does not see such a
/// successor, because the node's taint keeps it unscheduled.
/// </summary>
internal sealed class AwaitedImages
{
    /// <summary>An image is forgotten after this number of rounds in which a successor could have come.</summary>
    public const int Rounds = 6;

    private readonly Dictionary<string, int> _roundsLeft = new(StringComparer.Ordinal);

    public bool Contains(string id) => _roundsLeft.ContainsKey(id);

    public void NextRound(IEnumerable<PodView> pods, bool takesPods)
    {
        foreach (string id in takesPods ? _roundsLeft.Keys.ToArray() : [])
        {
            if (--_roundsLeft[id] == 0) _roundsLeft.Remove(id);
        }
        foreach (string id in pods.Where(MayNeedThisNode).SelectMany(PulledImages.IdsOf)) _roundsLeft[id] = Rounds;
    }

    private static bool MayNeedThisNode(PodView view) => view.Desired?.Pod is { } pod
        && (AdmissionRules.SelectsNodes(pod) || pod.Spec.Volumes.Any(volume => PodClaims.NameOf(pod.Name, volume) is not null));
}
