using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Writes the finalizers that keep claims, volumes and classes of attributes while they are in use.</summary>
internal static class Protection
{
    /// <summary>Adds the finalizer to an object that has lost it, unless the object is being deleted.</summary>
    public static void Restore(PlanBuilder plan, Stored stored, string finalizer)
    {
        if (stored.IsTerminating || stored.Metadata.Finalizers.Contains(finalizer)) return;
        plan.Replace(stored, With(stored, [.. stored.Metadata.Finalizers, finalizer]));
    }

    public static bool Holds(Stored stored, string finalizer) => stored.IsTerminating && stored.Metadata.Finalizers.Contains(finalizer);

    public static void Release(PlanBuilder plan, Stored stored, string finalizer)
    {
        HiveObject released = With(stored, [.. stored.Metadata.Finalizers.Where(name => name != finalizer)]);
        if (Deletion.IsDue(released)) plan.Remove(stored);
        else plan.Replace(stored, released);
    }

    private static HiveObject With(Stored stored, string[] finalizers) =>
        stored.Object! with { Metadata = stored.Metadata with { Finalizers = finalizers } };
}
