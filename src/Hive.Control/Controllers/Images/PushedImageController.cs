using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Deletes the records of pushed tags that no workload has named for as long as an undo reaches. The
/// newest tag of each repository stays, because no registry has another copy.
/// </summary>
public sealed class PushedImageController : IController
{
    private static readonly ObjectKey AllImages = new(Resources.Of<PushedImage>(), "", "");
    private static readonly TimeSpan LookEvery = TimeSpan.FromHours(1);

    private static readonly string[] Workloads =
    [
        Resources.Deployments, Resources.ReplicaSets, Resources.StatefulSets, Resources.DaemonSets, Resources.Jobs, Resources.CronJobs,
        Resources.Of<ReplicationController>(),
    ];

    public string Name => "pushed-image-controller";

    public Priority Priority => Priority.Housekeeping;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Fixed(AllImages.Resource, AllImages),
        // A new use must show at once, because a drone that is short of room deletes unused tags.
        .. Workloads.Append(Resources.Pods).Select(resource => new Watch(resource, WakeForUnusedImage)),
        // A revision names only images that its workload has named.
        Watch.ReadOnly(Resources.ControllerRevisions),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        Stored<PushedImage>[] records = [.. view.All<PushedImage>()];
        if (records.Length == 0) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        SortedSet<string> needed = Needed(view, records);
        foreach (Stored<PushedImage> record in records)
        {
            if (!plan.HasRoomOrLooksAgain()) break;
            Time? since = needed.Contains(record.Key.Name) ? null : record.Value.Status.UnusedSince ?? plan.Time;
            if (since != record.Value.Status.UnusedSince)
            {
                plan.Replace(record, record.Value with { Status = new PushedImageStatus { UnusedSince = since } }, subresource: "status");
            }
            else if (since is { } unused && plan.Timers.HasExpired(record, unused, PushedImages.KeptSeconds(view.Settings)))
            {
                plan.Delete(record);
            }
        }
        plan.LookAgain(LookEvery);
        return plan.Build();
    }

    private static SortedSet<string> Needed(IView view, Stored<PushedImage>[] records)
    {
        var needed = new SortedSet<string>(StringComparer.Ordinal);
        foreach (IGrouping<string, PushedImage> tags in records.Select(record => record.Value).GroupBy(RepositoryOf))
        {
            Time? newest = tags.Max(tag => tag.Spec.PushedAt);
            needed.UnionWith(tags.Where(tag => tag.Spec.PushedAt == newest).Select(tag => tag.Name));
        }
        if (needed.Count == records.Length) return needed;
        foreach (Stored holder in Workloads.Append(Resources.Pods).SelectMany(resource => view.AllOf(resource)))
        {
            if (holder.Object is { } value) needed.UnionWith(PushedImages.NamedBy(value));
        }
        foreach (Stored<ControllerRevision> revision in view.All<ControllerRevision>())
        {
            if (TemplateRevisions.TemplateOf(revision) is not { } template) continue;
            needed.UnionWith(PushedImages.NamedBy(new PodTemplate { Template = template }));
        }
        return needed;
    }

    private static string RepositoryOf(PushedImage record) =>
        ImageReference.TryParse(record.Spec.Image, out ImageReference reference) ? reference.Repository : record.Name;

    private static void WakeForUnusedImage(in Change change, IView view, IWakeList wake)
    {
        if (!view.All<PushedImage>().Any() || change.After?.Object is not { } holder) return;
        bool IsUnused(string name) => view.Find<PushedImage>("", name)?.Value.Status.UnusedSince is not null;
        if (PushedImages.NamedBy(holder).Any(IsUnused)) wake.Add(AllImages);
    }
}
