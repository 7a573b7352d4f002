namespace Hive.Control.Scheduling;

/// <summary>Why no node takes a pod.</summary>
/// <param name="Reasons">The filters that fail on at least one node.</param>
/// <param name="ScarceExtended">The extended resources of which a node has too little.</param>
/// <param name="Message">The same in the words of the pod's condition.</param>
public sealed record PlacementObstacles(Verdict Reasons, IReadOnlyCollection<string> ScarceExtended, string Message)
{
    public bool HasAny(Verdict reasons) => (Reasons & reasons) != Verdict.Fits;

    public bool IsScarce(string resource) => resource switch
    {
        "cpu" => HasAny(Verdict.Cpu),
        "memory" => HasAny(Verdict.Memory),
        "ephemeral-storage" => HasAny(Verdict.Ephemeral),
        _ => ScarceExtended.Contains(resource),
    };
}
