namespace Hive.Drone.Contracts;

/// <summary>A pod's identity. Unlike its name, it is never used again.</summary>
public readonly record struct PodUid(string Value) : IComparable<PodUid>
{
    /// <summary>
    /// Prefix of the UIDs of pods from manifests on this node. The API never assigns such UIDs.
    /// </summary>
    public const string StaticPrefix = "static-";

    public int CompareTo(PodUid other) => string.CompareOrdinal(Value, other.Value);
    public override string ToString() => Value;
}
