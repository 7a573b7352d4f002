using Hive.Objects;
using Hive.Terminal;
using Hive.Transfer.Copying;
using Hive.Transfer.Volumes;

namespace Hive.DataModel;

/// <summary>Carries out a real plan in a simulated cluster. The controllers run after each step.</summary>
internal sealed class SimulatedCopy(SimulatedCluster cluster)
{
    public static SavedObject[] Saved(IEnumerable<HiveObject> objects) =>
        [.. objects.Select(item => new SavedObject(HiveJson.ToNode(item)))];

    /// <param name="interruption">The copy first ends after this many steps, and is then planned again.</param>
    public Answer Run(IReadOnlyList<SavedObject> saved, CopyChoices choices, int? interruption = null)
    {
        using var text = new StringWriter();
        if (interruption is { } steps) RunOnce(saved, choices, steps, text);
        return new Answer(RunOnce(saved, choices, int.MaxValue, text), $"{text}");
    }

    private bool RunOnce(IReadOnlyList<SavedObject> saved, CopyChoices choices, int steps, TextWriter text)
    {
        CopyPlan plan = CopyPlanner.Plan(saved, new PresentCluster(Saved(cluster.Scene.Objects)), choices);
        PlanPreview.Write(text, plan);
        if (plan.Changes.Any(step => step.TakesFormerVolume && VolumeOf(step).Lack is not null)) return false;
        foreach (CopyStep step in plan.Changes.Take(steps))
        {
            Apply(step);
            cluster.Settle();
        }
        HashSet<string> going = [.. plan.Steps.SelectMany(step => step.Ends).Select(item => item.Uid)];
        foreach (CopyStep step in plan.Changes.Take(steps).Where(step => step.Action <= CopyAction.Finish)) Link(step.Object, going);
        cluster.Settle();
        return plan.Steps.All(step => step.Action != CopyAction.Refuse);
    }

    private FormerVolume VolumeOf(CopyStep step)
    {
        var claim = (PersistentVolumeClaim)SimulatedCluster.Typed(step.Object);
        return cluster.Scene.VolumeOf(claim) is { } existing
            ? FormerVolume.Of(claim, existing)
            : FormerVolume.Of(claim, cluster.All<ConfigMap>().Select(DeletedVolume.Of).OfType<DeletedVolume>());
    }

    private void Apply(CopyStep step)
    {
        foreach ((SavedObject dependent, SavedObject owner) in step.Frees)
        {
            SetOwners(SimulatedCluster.Typed(dependent), now => now.Where(reference => reference.Uid != owner.Uid));
        }
        HiveObject value = SimulatedCluster.Typed(CopyForms.Portable(step.Object));
        if (step.TakesFormerVolume)
        {
            PersistentVolume reserved = FormerVolume.Reserved(VolumeOf(step).Volume!, (PersistentVolumeClaim)value);
            cluster.Change(reserved, _ => reserved);
            cluster.Create(reserved);
        }
        if (step.Action == CopyAction.Create) cluster.Create(value);
        if (step.Action == CopyAction.Replace) cluster.Change(value, _ => SimulatedCluster.Typed(new SavedObject(step.Next!)));
        if (step.Action == CopyAction.Delete) cluster.Delete(value);
    }

    private void Link(SavedObject saved, HashSet<string> going)
    {
        if (!saved.Owners.Any()) return;
        HiveObject value = SimulatedCluster.Typed(saved);
        SetOwners(value, _ =>
            from reference in value.Metadata.OwnerReferences
            let owner = cluster.Find(reference.ApiVersion, reference.Kind, value.Namespace, reference.Name)
            where owner is { Metadata.DeletionTimestamp: null } && !going.Contains(owner.Metadata.Uid)
            select reference with { Uid = owner.Metadata.Uid });
    }

    private void SetOwners(HiveObject value, Func<IEnumerable<OwnerReference>, IEnumerable<OwnerReference>> change) =>
        cluster.Change(value,
            now => now with { Metadata = now.Metadata with { OwnerReferences = [.. change(now.Metadata.OwnerReferences)] } });
}
