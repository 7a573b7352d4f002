namespace Hive.Diagnoses;

/// <summary>One namespace of a <see cref="ClusterView"/>, with the relations between its objects.</summary>
internal sealed class NamespaceView(ClusterView cluster, string name)
{
    /// <summary>The built-in kinds that rules examine.</summary>
    public static readonly KindDefinition[] Examined =
    [
        KindOf<Pod>.Definition, KindOf<Deployment>.Definition, KindOf<StatefulSet>.Definition, KindOf<DaemonSet>.Definition,
        KindOf<Job>.Definition, KindOf<CronJob>.Definition, KindOf<Service>.Definition, KindOf<Ingress>.Definition,
        KindOf<PersistentVolumeClaim>.Definition,
    ];

    private readonly Dictionary<string, Workload?> _byOwner = new(StringComparer.Ordinal);
    private readonly Dictionary<string, MeteredList<Event>> _events = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Fact, object Key), object?> _facts = [];
    private ObjectIndex<string, Pod>? _podsByWorkload, _podsByClaim;
    private ObjectIndex<string, ReplicaSet>? _setsByOwner;
    private SelectorIndex<Service>? _services;
    private SelectorIndex<NetworkPolicy>? _policies;

    /// <summary>In the plan of an undo: the present state, if it has the same pods.</summary>
    private NamespaceView? _present;

    public WorkBudget Budget => cluster.Budget;

    public ClusterView Cluster => cluster;

    public string Name => name;

    /// <summary>What the rules that have run so far have found here.</summary>
    public Findings Found { get => field ??= new Findings(this); set; }

    public Namespace? Object => cluster.Find<Namespace>("", name);

    public bool IsEnding => Object?.Metadata.DeletionTimestamp is not null;

    /// <summary>The workloads that are not part of another one. The Jobs of CronJobs are included.</summary>
    public IReadOnlyList<Workload> Workloads => field ??= new MeteredList<Workload>(
        All<Deployment>().Concat<HiveObject>(All<StatefulSet>()).Concat(All<DaemonSet>()).Concat(All<Job>())
            .Concat(All<ReplicaSet>().Where(set => ParentOf(set) is null)).Concat(All<ReplicationController>())
            .Where(value => value.Metadata.DeletionTimestamp is null).Select(value => Workload.Of(value)!), Budget);

    /// <summary>The workloads and CronJobs, by the labels of their pods.</summary>
    public LabelIndex<Workload> Makers => field ??=
        new(Workloads.Concat(All<CronJob>().Select(job => Workload.Of(job)!)), one => one.Template.Metadata.Labels, Budget);

    /// <summary>The pods that have not finished.</summary>
    public LabelIndex<Pod> LivePods => field ??= _present?.LivePods
        ?? new(All<Pod>().Where(pod => !PodStatuses.HasEnded(pod)), pod => pod.Metadata.Labels, Budget);

    /// <summary>The main loop of a rule: a failure on one of these objects spoils only that one.</summary>
    public IEnumerable<T> Each<T>() where T : HiveObject => cluster.Each(All<T>());

    public IEnumerable<Workload> EachWorkload() => cluster.Examination.Each(Workloads, one => one.Object);

    /// <summary>This namespace after an object has got an earlier version.</summary>
    public NamespaceView With(HiveObject restored)
    {
        NamespaceView after = cluster.With(restored).In(name);
        after._present = restored is Pod ? null : this;
        return after;
    }

    /// <summary>A CronJob stands for its Jobs, so that its trouble stays the same from run to run.</summary>
    public HiveObject OwnerOf(Workload workload) => (workload.Object is Job job ? ParentOf(job) : null) ?? workload.Object;

    public ObjectName SubjectOf(Workload workload) => cluster.NameOf(OwnerOf(workload));

    /// <summary>The trouble of a workload is a warning as long as one of its pods serves.</summary>
    public Severity WeightOf(Workload workload) => Once("weight", workload.Uid, () => ReadyPodsOf(workload)
        .Any(pod => pod.Metadata.DeletionTimestamp is null && !new PodCase(this, pod).Failing.Any()) ? Severity.Warning : Severity.Failure);

    /// <summary>Computes a fact once for each key, because many objects may ask for it.</summary>
    public T Once<T>(string fact, object key, Func<T> compute)
    {
        if (!_facts.TryGetValue((fact, key), out object? known)) _facts[(fact, key)] = known = compute();
        return (T)known!;
    }

    public IReadOnlyList<T> All<T>() where T : HiveObject => cluster.All<T>(name);

    public T? Find<T>(string named) where T : HiveObject => cluster.Find<T>(name, named);

    public bool Lacks<T>(string named) where T : HiveObject => cluster.Lacks<T>(name, named);

    public bool MayList<T>() where T : HiveObject => cluster.MayList(KindOf<T>.Definition, name);

    /// <summary>Null for a pod without a built-in controller that the caller may read.</summary>
    public Workload? WorkloadOf(Pod pod)
    {
        if (OwnerFacts.ControllerOf(pod) is not { } owner) return null;
        if (_byOwner.TryGetValue(owner.Uid, out Workload? known)) return known;
        HiveObject? parent = ParentOf(pod);
        return _byOwner[owner.Uid] = parent is null ? null : Workload.Of(parent is ReplicaSet ? ParentOf(parent) ?? parent : parent);
    }

    /// <summary>The controller of an object, if it is a built-in workload.</summary>
    public HiveObject? ParentOf(HiveObject value) =>
        OwnerFacts.ControllerOf(value) is { } owner && KindCatalog.BuiltIn.TryFindStored(owner.ApiVersion, owner.Kind, out var kind)
        && kind.Namespaced && cluster.Find(kind, name, owner.Name) is { } parent && parent.Metadata.Uid == owner.Uid
        && Workload.Of(parent) is not null
            ? parent
            : null;

    public IEnumerable<Pod> PodsOf(Workload workload) =>
        (_podsByWorkload ??= new(All<Pod>(), pod => [WorkloadOf(pod)?.Uid ?? ""], Budget))[workload.Uid];

    public IEnumerable<Pod> EndingPodsOf(Workload workload) => Once("ending pods", workload.Uid,
        () => new MeteredList<Pod>(PodsOf(workload).Where(pod => pod.Metadata.DeletionTimestamp is not null), Budget));

    public IEnumerable<Pod> ReadyPodsOf(Workload workload) =>
        Once("ready pods", workload.Uid, () => new MeteredList<Pod>(PodsOf(workload).Where(PodStatuses.IsReady), Budget));

    public IEnumerable<Pod> PodsUsing(string claim) => (_podsByClaim ??= new(
        All<Pod>(), pod => pod.Spec.Volumes.Select(volume => volume.PersistentVolumeClaim?.ClaimName).OfType<string>(), Budget))[claim];

    public IEnumerable<ReplicaSet> SetsOf(Workload workload) =>
        (_setsByOwner ??= new(All<ReplicaSet>(), set => [OwnerFacts.ControllerOf(set)?.Uid ?? ""], Budget))[workload.Uid];

    /// <summary>The pods that have all these labels and have not finished. None for an empty selector.</summary>
    public IEnumerable<Pod> PodsWith(StringMap selector) => selector.IsEmpty ? [] : LivePods.With(selector);

    public IEnumerable<Pod> PodsOf(Service service) => PodsWith(service.Spec.Selector);

    public IEnumerable<Service> ServicesOf(StringMap labels) =>
        (_services ??= new(All<Service>().Where(SelectorRule.HasSelector), one => one.Spec.Selector, Budget)).Selecting(labels);

    /// <summary>The network policies that select a pod, sorted by name.</summary>
    public IEnumerable<NetworkPolicy> PoliciesOf(Pod pod) =>
        (_policies ??= new(All<NetworkPolicy>(), one => one.Spec.PodSelector.MatchLabels, Budget)).Selecting(pod.Metadata.Labels)
            .Where(one => LabelQuery.TryCompile(one.Spec.PodSelector, out LabelQuery? query) && query.Matches(pod.Metadata.Labels))
            .OrderBy(one => one.Name, StringComparer.Ordinal);

    /// <summary>Labels as keys of an index. A KeyValuePair would not do, because its hash ignores the value.</summary>
    public static IEnumerable<(string, string)> Pairs(StringMap labels) => labels.Select(label => (label.Key, label.Value));

    public static bool Selects(StringMap selector, StringMap labels) => selector.All(label => labels.Get(label.Key) == label.Value);

    /// <summary>The newest come first. Events are found by their names, which begin with that of the object.</summary>
    public IReadOnlyList<Event> EventsOf(HiveObject value)
    {
        if (_events.TryGetValue(value.Metadata.Uid, out MeteredList<Event>? known)) return known;
        return _events[value.Metadata.Uid] = new(cluster.Scan(KindOf<Event>.Definition, name, $"{value.Name}.").OfType<Event>()
            .Where(one => one.InvolvedObject.Uid == value.Metadata.Uid).Reverse()
            .OrderByDescending(one => one.LastTimestamp ?? one.Metadata.CreationTimestamp), Budget);
    }

    /// <summary>The newest warning with one of these reasons, or with any if none is given.</summary>
    public Event? WarningOf(HiveObject value, params string[] reasons) =>
        EventsOf(value).FirstOrDefault(one => one.Type == "Warning" && (reasons.Length == 0 || reasons.Contains(one.Reason)));
}
