namespace Hive.Objects;

/// <summary>Reads the owner references of an object.</summary>
public static class OwnerFacts
{
    /// <summary>Returns the reference to the controlling owner, or null. An object has at most one.</summary>
    public static OwnerReference? ControllerOf(HiveObject value)
    {
        foreach (OwnerReference owner in value.Metadata.OwnerReferences)
        {
            if (owner.Controller == true) return owner;
        }
        return null;
    }
}
