using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Lets a deleted class of volume attributes go once no claim and no volume names it.</summary>
public sealed class AttributesProtectionController : IController
{
    public string Name => "volumeattributesclass-protection-controller";

    public Priority Priority => Priority.Housekeeping;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.Of<VolumeAttributesClass>()),
        new(Resources.PersistentVolumeClaims, WakeDeleted),
        new(Resources.PersistentVolumes, WakeDeleted),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<VolumeAttributesClass>(key) is not { } attributes) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        Protection.Restore(plan, attributes, Deletion.AttributesFinalizer);
        if (Protection.Holds(attributes, Deletion.AttributesFinalizer) && !IsUsed(view, key.Name))
        {
            Protection.Release(plan, attributes, Deletion.AttributesFinalizer);
        }
        return plan.Build();
    }

    private static bool IsUsed(IView view, string name) =>
        view.All<PersistentVolume>().Any(volume => volume.Value.Spec.VolumeAttributesClassName == name)
        || view.All<PersistentVolumeClaim>().Any(claim => VolumeAttributes.ClassesOf(claim.Value).Contains(name));

    private static void WakeDeleted(in Change change, IView view, IWakeList wake)
    {
        foreach (var attributes in view.All<VolumeAttributesClass>().Where(one => one.IsTerminating)) wake.Add(attributes.Key);
    }
}
