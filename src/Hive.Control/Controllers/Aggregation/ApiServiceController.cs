using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Creates an APIService for each group version that Hive serves itself, so that <c>kubectl get
/// apiservices</c> shows all. Does not change one that a user has pointed to another Service.
/// </summary>
public sealed class ApiServiceController : IController
{
    /// <summary>Marks the objects that this controller created, as in Kubernetes.</summary>
    private const string Managed = "kube-aggregator.kubernetes.io/automanaged";

    private const int FirstGroupPriority = 18_000, GroupStep = 100, VersionPriority = 100, CustomGroupPriority = 1_000;
    private static readonly string Services = Resources.Of<APIService>(), Definitions = Resources.Of<CustomResourceDefinition>();

    /// <summary>One key for all APIServices, because there are only few.</summary>
    private static readonly ObjectKey All = new(Services, "", "");

    public string Name => "apiservice-registration-controller";

    public Priority Priority => Priority.Housekeeping;

    public void Begin(IView view, IWakeList wake) => wake.Add(All);

    public IReadOnlyList<Watch> Watches => [Watch.Fixed(Services, All), Watch.Fixed(Definitions, All)];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name) { IsDivisible = true };
        var wanted = Wanted(view);
        foreach (var (name, spec) in wanted)
        {
            if (plan.IsFull) break;
            var present = view.Find<APIService>("", name);
            if (present is null)
            {
                plan.Create(new APIService
                {
                    Metadata = new ObjectMeta { Name = name, Labels = StringMap.Of((Managed, "true")) },
                    Spec = spec,
                });
            }
        }
        foreach (var stored in view.All<APIService>())
        {
            if (plan.IsFull) break;
            bool isOurs = stored.Metadata.Labels.ContainsKey(Managed) && stored.Value.Spec.Service is null;
            if (isOurs && !stored.IsTerminating && !wanted.ContainsKey(stored.Key.Name)) plan.Delete(stored);
        }
        if (plan.IsFull) plan.LookAgainNow();
        return plan.Build();
    }

    private static SortedDictionary<string, APIServiceSpec> Wanted(IView view)
    {
        var wanted = new SortedDictionary<string, APIServiceSpec>(StringComparer.Ordinal);
        int priority = FirstGroupPriority;
        // The name for the resource metrics stays free, because metrics-server creates an APIService with it.
        foreach (string group in KindCatalog.BuiltIn.Groups.Where(group => group != KindOf<NodeMetrics>.Definition.Group))
        {
            var versions = KindCatalog.BuiltIn.Versions(group);
            for (int place = 0; place < versions.Count; place++) Add(wanted, group, versions[place], priority, VersionPriority - place);
            priority -= GroupStep;
        }
        foreach (var definition in view.All<CustomResourceDefinition>())
        {
            if (definition.IsTerminating) continue;
            foreach (var version in definition.Value.Spec.Versions.Where(version => version.Served))
            {
                Add(wanted, definition.Value.Spec.Group, version.Name, CustomGroupPriority, VersionPriority);
            }
        }
        return wanted;
    }

    private static void Add(
        SortedDictionary<string, APIServiceSpec> wanted, string group, string version, int groupPriority, int versionPriority) =>
        wanted.TryAdd($"{version}.{group}", new APIServiceSpec
        {
            Group = group,
            Version = version,
            GroupPriorityMinimum = groupPriority,
            VersionPriority = versionPriority,
        });
}
