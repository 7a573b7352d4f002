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
    private readonly Dictionary<string, Event[]> _events = new(StringComparer.Ordinal);
    private Workload[]? _workloads;
    private ILookup<string, Pod>? _podsByWorkload;
    private ILookup<KeyValuePair<string, string>, Pod>? _podsByLabel;
    private ILookup<KeyValuePair<string, string>, Service>? _servicesByLabel;

    public ClusterView Cluster => cluster;

    public string Name => name;

    /// <summary>What the rules that have run so far have found here.</summary>
    public List<Trouble> Found { get; } = [];

    public Namespace? Object => cluster.Find<Namespace>("", name);

    public bool IsEnding => Object?.Metadata.DeletionTimestamp is not null;

    /// <summary>The workloads that are not part of another one. The Jobs of CronJobs are included.</summary>
    public IReadOnlyList<Workload> Workloads => _workloads ??=
    [
        .. All<Deployment>().Concat<HiveObject>(All<StatefulSet>()).Concat(All<DaemonSet>()).Concat(All<Job>())
            .Concat(All<ReplicaSet>().Where(set => ParentOf(set) is null)).Concat(All<ReplicationController>())
            .Where(value => value.Metadata.DeletionTimestamp is null).Select(value => Workload.Of(value)!),
    ];

    public IReadOnlyList<T> All<T>() where T : HiveObject => cluster.All<T>(name);

    public T? Find<T>(string named) where T : HiveObject => cluster.Find<T>(name, named);

    public bool Lacks<T>(string named) where T : HiveObject => cluster.Lacks<T>(name, named);

    public bool MayList<T>() where T : HiveObject => cluster.MayList(KindOf<T>.Definition, name);

    /// <summary>Null for a pod without a built-in controller that the caller may read.</summary>
    public Workload? WorkloadOf(Pod pod)
    {
        if (Workload.ControllerOf(pod) is not { } owner) return null;
        if (_byOwner.TryGetValue(owner.Uid, out Workload? known)) return known;
        HiveObject? parent = ParentOf(pod);
        return _byOwner[owner.Uid] = parent is null ? null : Workload.Of(parent is ReplicaSet ? ParentOf(parent) ?? parent : parent);
    }

    /// <summary>The controller of an object, if it is a built-in workload.</summary>
    public HiveObject? ParentOf(HiveObject value) =>
        Workload.ControllerOf(value) is { } owner && KindCatalog.BuiltIn.TryFindStored(owner.ApiVersion, owner.Kind, out var kind)
        && kind.Namespaced && cluster.Find(kind, name, owner.Name) is { } parent && parent.Metadata.Uid == owner.Uid
        && Workload.Of(parent) is not null
            ? parent
            : null;

    public IEnumerable<Pod> PodsOf(Workload workload) =>
        (_podsByWorkload ??= All<Pod>().ToLookup(pod => WorkloadOf(pod)?.Uid ?? "", StringComparer.Ordinal))[workload.Uid];

    /// <summary>The pods that have all these labels and have not finished.</summary>
    public IEnumerable<Pod> PodsWith(StringMap selector)
    {
        _podsByLabel ??= All<Pod>().Where(pod => !PodStates.IsFinished(pod))
            .SelectMany(pod => pod.Metadata.Labels.Select(label => (label, pod))).ToLookup(pair => pair.label, pair => pair.pod);
        return selector.Select(label => _podsByLabel[label]).MinBy(pods => pods.Count())
            ?.Where(pod => Selects(selector, pod.Metadata.Labels)) ?? [];
    }

    public IEnumerable<Pod> PodsOf(Service service) => PodsWith(service.Spec.Selector);

    public IEnumerable<Service> ServicesOf(StringMap labels)
    {
        _servicesByLabel ??= All<Service>().Where(SelectorRule.HasSelector).ToLookup(service => service.Spec.Selector.At(0));
        return labels.SelectMany(label => _servicesByLabel[label]).Where(service => Selects(service.Spec.Selector, labels));
    }

    public static bool Selects(StringMap selector, StringMap labels) => selector.All(label => labels.Get(label.Key) == label.Value);

    /// <summary>The newest come first. Events are found by their names, which begin with that of the object.</summary>
    public IReadOnlyList<Event> EventsOf(HiveObject value)
    {
        if (_events.TryGetValue(value.Metadata.Uid, out Event[]? known)) return known;
        return _events[value.Metadata.Uid] = [.. cluster.Scan(KindOf<Event>.Definition, name, $"{value.Name}.").OfType<Event>()
            .Where(one => one.InvolvedObject.Uid == value.Metadata.Uid).Reverse()
            .OrderByDescending(one => one.LastTimestamp ?? one.Metadata.CreationTimestamp)];
    }

    /// <summary>The newest warning with one of these reasons, or with any if none is given.</summary>
    public Event? WarningOf(HiveObject value, params string[] reasons) =>
        EventsOf(value).FirstOrDefault(one => one.Type == "Warning" && (reasons.Length == 0 || reasons.Contains(one.Reason)));
}
