using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Maintains the storage class of volumes that Hive creates itself. Creates it again if it is
/// deleted. Keeps users' changes.
/// </summary>
public sealed class StorageClassController : IController
{
    private static readonly ObjectKey Local = new(Resources.StorageClasses, "", LocalStorage.ClassName);

    public string Name => "storageclass-controller";

    public Priority Priority => Priority.User;

    public void Begin(IView view, IWakeList wake) => wake.Add(Local);

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.StorageClasses, static (in change, _, wake) =>
        {
            if (change.Key == Local) wake.Add(Local);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (key != Local || view.Find(key) is not null) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        plan.Create(new StorageClass
        {
            Metadata = new ObjectMeta { Name = key.Name, Annotations = StringMap.Of((LocalStorage.DefaultClassAnnotation, "true")) },
            Provisioner = LocalStorage.Provisioner,
            AllowVolumeExpansion = true,
            ReclaimPolicy = PersistentVolumeReclaimPolicy.Delete,
            VolumeBindingMode = VolumeBindingMode.WaitForFirstConsumer,
        });
        return plan.Build();
    }
}
