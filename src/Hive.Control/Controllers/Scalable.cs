using Hive.Admission;
using Hive.Objects;

namespace Hive.Control;

/// <summary>Reads the sub-resource <c>scale</c> of built-in and custom resources.</summary>
internal static class Scalable
{
    /// <summary>The kind and the replicas of an object. Returns null if the object has no such sub-resource.</summary>
    public static (KindDefinition Kind, ReplicaState Replicas)? Of(IView view, Stored? stored)
    {
        if (stored?.Outline is not { } outline) return null;
        KindDefinition? kind = ControllerWrites.KindOf(outline, new ViewReader(view, []), "scale");
        if (kind?.FindSubResource("scale") is null) return null;
        // A definition may have got its default after the object was stored.
        HiveObject item = kind is CustomKind ? kind.WithDefaults(stored.Object!) : outline;
        return kind.ReplicasOf(item) is { } replicas ? (kind, replicas) : null;
    }

    /// <summary>Wakes all objects of the type when a definition changes, because it may gain or lose the sub-resource.</summary>
    public static Watch DefinitionWatch<T>() where T : HiveObject =>
        new(Resources.Of<CustomResourceDefinition>(), static (in _, view, wake) =>
        {
            foreach (var stored in view.All<T>()) wake.Add(stored.Key);
        });
}
