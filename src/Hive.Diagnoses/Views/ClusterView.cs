namespace Hive.Diagnoses;

/// <summary>
/// The cluster as one caller may see it at one time. Rules read only through it, so they cannot
/// tell what the caller may not read. It caches, and serves one question on one thread.
/// </summary>
public sealed class ClusterView(IObjectSource source, DateTimeOffset now)
{
    internal const string TooMuchWork = "too much work for one answer";

    private readonly Dictionary<(KindDefinition, string), bool> _listable = [];
    private readonly Dictionary<(KindDefinition, string), object> _lists = [];
    private readonly Dictionary<(KindDefinition, string, string), HiveObject?> _found = [];
    private readonly Dictionary<string, NamespaceView> _spaces = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _unreadable = new(StringComparer.Ordinal);
    private readonly Dictionary<(long, ObjectName?), HiveObject?> _versions = [];
    private KindDefinition[]? _custom;

    /// <summary>The state is the result of a plan. There is no grace period, because its time does not go on.</summary>
    public bool IsPlan { get; init; }

    /// <summary>The address of the cluster's DNS, which policies may name.</summary>
    public System.Net.IPAddress Dns { get; init; } = System.Net.IPAddress.None;

    /// <summary>Reads an object as it was before an entry of the timeline. Returns null if that version is not known.</summary>
    public Func<TimelineEntry, HiveObject?> Earlier { get; init; } = _ => null;

    public WorkBudget Budget { get; init; } = new();

    public ClusterFacts Facts { get; init; } = ClusterFacts.None;

    /// <summary>The caller's timeline, for troubles that show only over time. Null in a plan.</summary>
    public ITimeline? Past { get; init; }

    /// <summary>What was not examined, and why, as a part of a sentence. Empty if nothing was left out.</summary>
    public string Omission => Omitted.Count == 0 ? "" : $"not everything was examined: {Words.List(Omitted)}";

    internal List<string> Omitted { get; } = [];

    /// <summary>The namespaces in which a missing trouble is no recovery, such as those that <see cref="Omitted"/> is about.</summary>
    internal HashSet<string> Unexamined { get; } = [];

    /// <summary>In the plan of an undo: the present state, which has decoded the objects of all kinds but this one.</summary>
    private (ClusterView View, KindDefinition Except)? Present { get; init; }

    /// <summary>The examination whose rules are running.</summary>
    internal Examination Examination { get => field ??= new Examination(this, null); set; }

    internal DateTimeOffset Now => now;

    internal ResourceCatalog Kinds => source.Kinds;

    internal IReadOnlyList<KindDefinition> CustomKinds => _custom ??= [.. Kinds.Stored.Where(kind => kind.Schema is CustomSchema)];

    /// <summary>The object that the question names. It counts even if the caller may not list its kind.</summary>
    internal HiveObject? Asked { get; set; }

    internal IReadOnlyList<string> Unreadable => [.. _unreadable];

    internal FreeRoom Room => field ??= new FreeRoom(this);

    internal SchedulerVerdicts Scheduler => field ??= new SchedulerVerdicts(this);

    /// <summary>The counts of the Ingresses whose calls keep failing, whichever trouble explains that.</summary>
    internal List<FailedCalls> FailedCalls { get; } = [];

    /// <summary>What the drones observe. A plan has no reports.</summary>
    public Sights Sights { get; init; } = new([]);

    /// <summary>The reports that tell the tunnels between nodes. A plan takes those of the real cluster.</summary>
    public Sights Paths { get => field ?? Sights; init; }

    internal IEnumerable<Node> IngressNodes =>
        MayList(KindOf<Node>.Definition, "") ? All<Node>().Where(NodeReadiness.IsReady).Where(HiveIngress.HasOpenPort) : [];

    /// <summary>Needs no right, so a rule must not name them.</summary>
    internal Machine[] Machines => field ??= Present?.View.Machines ?? Machine.Of(ReadyNodes, Paths);

    internal RouteClaims Routes => field ??= Present?.View.Routes ?? new(
        source.Scan(KindOf<Namespace>.Definition, "", "").SelectMany(space => source.Scan(KindOf<Ingress>.Definition, space.Name, ""))
            .OfType<Ingress>().Select(IngressState.Resolve), Budget);

    /// <summary>Needs no right, because it tells only which classes are served, and where.</summary>
    internal IngressState IngressState => field ??=
        IngressState.Of(source.Find(KindOf<Service>.Definition, IngressState.Namespace, IngressState.ServiceName) as Service);

    /// <summary>The Service <c>kube-dns</c>. Needs no right, because each pod knows its address.</summary>
    internal Service? KubeDns => source.Find(KindOf<Service>.Definition, DnsService.Namespace, DnsService.Name) as Service;

    internal DerivedIngresses Derived => field ??= new(this, source);

    internal KindDefinition? FindGatewayKind(string plural) =>
        CustomKinds.FirstOrDefault(kind => kind.Group == GatewayApi.Group && kind.Plural == plural);

    private static (string Kind, string Plural, string Name)? SourceOf(KindDefinition kind, string name) =>
        kind == KindOf<Ingress>.Definition ? DerivedIngress.SourceOf(name) : null;

    private Node[] ReadyNodes => field ??= [.. source.Scan(KindOf<Node>.Definition, "", "").OfType<Node>().Where(NodeReadiness.IsReady)];

    /// <summary>Needs no right, because it names no node.</summary>
    internal bool HasSilentIngress => ReadyNodes.Any(node => HiveIngress.HasOpenPort(node) && Sights.Of(node) is null);

    /// <summary>Needs no right, so a rule must check that before it names them. A plan causes no such fault.</summary>
    internal Node[] NodesWithIngressFault => field ??= IsPlan ? [] : [.. ReadyNodes.Where(node => HiveIngress.FaultOf(node).Length > 0)];

    /// <summary>Needs no right, because it tells only whether ACME is on.</summary>
    internal bool OrdersCertificates => source.Find(KindOf<Secret>.Definition, AcmeSecrets.Namespace, AcmeSecrets.Challenges) is not null;

    /// <summary>Needs no right, so a rule must ask only for the Secrets of an Ingress that the caller may read.</summary>
    internal OrderStatus? OrderOf(string space, string secret) =>
        source.Find(KindOf<Secret>.Definition, AcmeSecrets.Namespace, AcmeSecrets.RecordOf(space, secret)) is Secret record
            ? OrderStatus.Read(record)
            : null;

    /// <inheritdoc cref="OrderOf"/>
    internal string OrderWarningOf(string space, string secret) =>
        source.Find(KindOf<Secret>.Definition, AcmeSecrets.Namespace, AcmeSecrets.RecordOf(space, secret)) is Secret record
            ? IngressCertificate.TextOf(record, OrderStatus.WarningKey)
            : "";

    /// <summary>The holds of hosts. Empty for a caller who may not read their Secret.</summary>
    internal ILookup<string, HostHold> Holds => field ??= ReadHolds().All.ToLookup(hold => hold.Host);

    /// <summary>Needs no right, so a rule must quote it only to an administrator.</summary>
    internal ClusterSettings AllSettings => source.Settings;

    private HostHolds ReadHolds()
    {
        KindDefinition kind = KindOf<Secret>.Definition;
        if (!source.MayRead(kind, AcmeSecrets.Namespace, AcmeSecrets.Hosts)) return HostHolds.None;
        return source.Find(kind, AcmeSecrets.Namespace, AcmeSecrets.Hosts) is Secret secret ? HostHolds.Read(secret) : HostHolds.None;
    }

    /// <summary>Needs no right, because it tells only what a rollout of the Deployment does.</summary>
    internal OverlapVerdict JudgeOverlap(Deployment deployment, PersistentVolumeClaim claim)
    {
        var volume = source.Find(KindOf<PersistentVolume>.Definition, "", claim.Spec.VolumeName) as PersistentVolume;
        return RolloutOverlap.Judge(deployment, claim, volume, source.Settings);
    }

    /// <summary>Needs no right, so a rule must tell only of the claim's own data.</summary>
    internal PersistentVolume? VolumeOfBound(PersistentVolumeClaim claim)
    {
        var volume = source.Find(KindOf<PersistentVolume>.Definition, "", claim.Spec.VolumeName) as PersistentVolume;
        return volume is not null && ClaimReference.Names(volume, claim) ? volume : null;
    }

    internal bool MayReadNamespace(string name) => MayRead(KindOf<Namespace>.Definition, "", name);

    /// <summary>Needs no right, so it must only be used to hide something.</summary>
    internal Time? CreationOf(NamespaceView space) => source.Find(KindOf<Namespace>.Definition, "", space.Name)?.Metadata.CreationTimestamp;

    internal static ObjectName NameOf(KindDefinition kind, string space, string name) => SourceOf(kind, name) is { } real
        ? new(GatewayApi.Group, "v1", real.Plural, real.Kind, space, real.Name)
        : new(kind.Group, kind.Version, kind.Plural, kind.Kind, kind.Namespaced ? space : "", name);

    internal static ObjectName NameOf<T>(string space, string name) where T : HiveObject => NameOf(KindOf<T>.Definition, space, name);

    internal ObjectName NameOf(HiveObject value) => NameOf(KindOf(value), value.Namespace, value.Name);

    /// <summary>True for a failure that the content of an object can cause.</summary>
    internal static bool IsOfData(Exception failure) =>
        failure is not (BudgetSpentException or OperationCanceledException or OutOfMemoryException);

    /// <summary>The message is left out, because it may quote what the caller may not read.</summary>
    internal static string Describe(Exception failure) => $"Hive fails on it with {failure.GetType().Name}";

    /// <summary>Runs work within a share of the budget. Returns null, and the cause, if the work did not end.</summary>
    internal T? Attempt<T>(long steps, long bytes, Func<T> work, out string cause) where T : class
    {
        cause = TooMuchWork;
        try
        {
            T? result = null;
            return Budget.TryWithin(steps, bytes, () => result = work()) ? result : null;
        }
        catch (Exception failure) when (IsOfData(failure))
        {
            cause = Describe(failure);
            return null;
        }
    }

    /// <summary>The main loop of a rule: a failure on one of these objects spoils only that one.</summary>
    internal IEnumerable<T> Each<T>(IEnumerable<T> subjects) where T : HiveObject => Examination.Each(subjects, one => one);

    internal TimeSpan Age(Time? time) => time is { } then ? now - then.ToDateTimeOffset() : TimeSpan.Zero;

    /// <summary>True if a state that began at this time is no longer a normal wait.</summary>
    internal bool HasLasted(Time? since, TimeSpan grace) => IsPlan || Age(since) >= grace;

    internal NamespaceView In(string space) =>
        _spaces.TryGetValue(space, out NamespaceView? view) ? view : _spaces[space] = new NamespaceView(this, space);

    /// <summary>The namespaces in which the caller may list anything that rules examine.</summary>
    internal IEnumerable<NamespaceView> Namespaces() =>
        source.Scan(KindOf<Namespace>.Definition, "", "").Select(space => space.Name)
            .Where(space => NamespaceView.Examined.Concat(CustomKinds).Any(kind => kind.Namespaced && MayList(kind, space))).Select(In);

    internal bool MayList(KindDefinition kind, string space)
    {
        if (_listable.TryGetValue((kind, space), out bool may)) return may;
        return _listable[(kind, space)] = (space.Length > 0 && MayList(kind, "")) || source.MayRead(kind, space, "");
    }

    internal bool MayRead(KindDefinition kind, string space, string name) => SourceOf(kind, name) is { } real
        ? FindGatewayKind(real.Plural) is { } custom && MayRead(custom, space, real.Name)
        : MayList(kind, space) || source.MayRead(kind, space, name);

    internal bool MayRead(ObjectName name) => KindOf(name) is { } known && source.MayRead(known, name.Namespace, name.Name);

    internal bool MayReadLog(Pod pod) => source.MayRead(KindOf<Pod>.Definition, pod.Namespace, pod.Name, "log");

    /// <summary>Null if the object is missing, or if the caller may not read it.</summary>
    internal T? Find<T>(string space, string name) where T : HiveObject => Find(KindOf<T>.Definition, space, name) as T;

    internal HiveObject? Find(KindDefinition kind, string space, string name)
    {
        Budget.Spend(1);
        if (SourceOf(kind, name) is not null) return Derived.In(space).GetValueOrDefault(name);
        if (_found.TryGetValue((kind, space, name), out HiveObject? known)) return known;
        bool may = MayRead(kind, space, name);
        if (!may) _unreadable.Add(kind.QualifiedResource);
        return _found[(kind, space, name)] = may ? source.Find(kind, space, name) : null;
    }

    internal HiveObject? Find(ObjectName name) => KindOf(name) is { } kind ? Find(kind, name.Namespace, name.Name) : null;

    /// <summary>The version before an entry that the caller may read. Null if there was none, or if it is not known.</summary>
    internal HiveObject? Before(TimelineEntry entry)
    {
        if (entry.Undo is null) return null;
        var key = (entry.Revision, entry.Subject);
        return _versions.TryGetValue(key, out HiveObject? known) ? known : _versions[key] = Earlier(entry);
    }

    /// <summary>The state in which one object has an earlier version.</summary>
    internal ClusterView With(HiveObject restored) => new(new RestoredObjects(source, KindOf(restored), restored), now)
    {
        IsPlan = true,
        Dns = Dns,
        Budget = Budget,
        Present = (this, KindOf(restored)),
    };

    /// <summary>True if the object's annotation accepts a rule. It never ends the work, because a cut answer needs it too.</summary>
    internal bool Accepts(ObjectName? name, string rule)
    {
        if (name is null || KindOf(name) is not { } kind || !MayRead(kind, name.Namespace, name.Name)) return false;
        var key = (kind, name.Namespace, name.Name);
        if (!_found.TryGetValue(key, out HiveObject? found)) _found[key] = found = source.Find(kind, name.Namespace, name.Name);
        return found?.Metadata.Annotations.Get(Diagnosis.Accept)?.Split(',', StringSplitOptions.TrimEntries).Contains(rule) == true;
    }

    /// <summary>The node that a finding names. It is free of charge, because a cut answer needs it too.</summary>
    internal Node NodeOf(ObjectName name) => (Node)source.Find(KindOf<Node>.Definition, "", name.Name)!;

    /// <summary>True only if the caller may know that the object does not exist.</summary>
    internal bool Lacks(KindDefinition kind, string space, string name) => Find(kind, space, name) is null && MayRead(kind, space, name);

    internal bool Lacks<T>(string space, string name) where T : HiveObject => Lacks(KindOf<T>.Definition, space, name);

    internal IReadOnlyList<T> All<T>(string space = "") where T : HiveObject
    {
        KindDefinition kind = KindOf<T>.Definition;
        bool isIngress = typeof(T) == typeof(Ingress);
        if (Present is var (present, except) && kind != except && !(isIngress && except.Group == GatewayApi.Group))
        {
            return present.All<T>(space);
        }
        if (!_lists.TryGetValue((kind, space), out object? list))
        {
            IEnumerable<HiveObject> all = Scan(kind, space);
            if (isIngress) all = all.Cast<Ingress>().Select(IngressState.Resolve).Concat(Derived.In(space).Values);
            _lists[(kind, space)] = list = new MeteredList<T>(all.Cast<T>(), Budget);
        }
        return (MeteredList<T>)list;
    }

    internal IEnumerable<HiveObject> Scan(KindDefinition kind, string space, string prefix = "")
    {
        if (MayList(kind, space)) return Budget.Each(source.Scan(kind, space, prefix), Cost.Examination);
        _unreadable.Add(kind.QualifiedResource);
        return Asked is { } asked && asked.Namespace == space && KindOf(asked) == kind ? [asked] : [];
    }

    private KindDefinition? KindOf(ObjectName name) =>
        Kinds.Stored.FirstOrDefault(kind => kind.Group == name.Group && kind.Plural == name.Resource);

    private KindDefinition KindOf(HiveObject value) =>
        value is CustomObject && Kinds.TryFindStored(value.ApiVersion, value.Kind, out KindDefinition? kind)
            ? kind
            : KindCatalog.BuiltIn.Of(value);
}
