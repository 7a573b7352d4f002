using Hive.Objects;

namespace Hive.Control;

/// <summary>
/// Rules for owner references: which object controls another, and how control is taken and
/// released.
/// </summary>
public static class Ownership
{
    public static bool IsControlledBy(HiveObject value, string uid) =>
        OwnerFacts.ControllerOf(value) is { } owner && string.Equals(owner.Uid, uid, StringComparison.Ordinal);

    /// <summary>
    /// A reference with which an owner controls an object. In a foreground deletion, the owner
    /// waits for the object.
    /// </summary>
    public static OwnerReference By(HiveObject owner) => new()
    {
        ApiVersion = owner.ApiVersion,
        Kind = owner.Kind,
        Name = owner.Metadata.Name,
        Uid = owner.Metadata.Uid,
        Controller = true,
        BlockOwnerDeletion = true,
    };

    public static T Adopted<T>(T orphan, HiveObject owner) where T : HiveObject =>
        orphan with { Metadata = orphan.Metadata with { OwnerReferences = [.. orphan.Metadata.OwnerReferences, By(owner)] } };

    public static T Released<T>(T owned, string uid) where T : HiveObject => owned with
    {
        Metadata = owned.Metadata with
        {
            OwnerReferences = [.. owned.Metadata.OwnerReferences.Where(owner => !string.Equals(owner.Uid, uid, StringComparison.Ordinal))],
        },
    };
}
