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
    private KindDefinition[]? _custom;

    /// <summary>The state is the result of a plan. There is no grace period, because its time does not go on.</summary>
    public bool IsPlan { get; init; }

    /// <summary>The address of the cluster's DNS, which policies may name.</summary>
    public System.Net.IPAddress Dns { get; init; } = System.Net.IPAddress.None;

    public WorkBudget Budget { get; init; } = new();

    /// <summary>What was not examined, and why, as a part of a sentence. Empty if nothing was left out.</summary>
    public string Omission => Omitted.Count == 0 ? "" : $"not everything was examined: {Words.List(Omitted)}";

    internal List<string> Omitted { get; } = [];

    /// <summary>The examination whose rules are running.</summary>
    internal Examination Examination { get => field ??= new Examination(this, null); set; }

    internal DateTimeOffset Now => now;

    internal ResourceCatalog Kinds => source.Kinds;

    internal IReadOnlyList<KindDefinition> CustomKinds => _custom ??= [.. Kinds.Stored.Where(kind => kind.Schema is CustomSchema)];

    /// <summary>The object that the question names. It counts even if the caller may not list its kind.</summary>
    internal HiveObject? Asked { get; set; }

    internal IReadOnlyList<string> Unreadable => [.. _unreadable];

    internal FreeRoom Room => field ??= new FreeRoom(this);

    internal static ObjectName NameOf(KindDefinition kind, string space, string name) =>
        new(kind.Group, kind.Version, kind.Plural, kind.Kind, kind.Namespaced ? space : "", name);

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

    internal bool MayRead(KindDefinition kind, string space, string name) => MayList(kind, space) || source.MayRead(kind, space, name);

    internal bool MayRead(ObjectName name) => Kinds.Stored.FirstOrDefault(kind => kind.Group == name.Group && kind.Plural == name.Resource)
        is { } known && source.MayRead(known, name.Namespace, name.Name);

    internal bool MayReadLog(Pod pod) => source.MayRead(KindOf<Pod>.Definition, pod.Namespace, pod.Name, "log");

    /// <summary>Null if the object is missing, or if the caller may not read it.</summary>
    internal T? Find<T>(string space, string name) where T : HiveObject => Find(KindOf<T>.Definition, space, name) as T;

    internal HiveObject? Find(KindDefinition kind, string space, string name)
    {
        Budget.Spend(1);
        if (_found.TryGetValue((kind, space, name), out HiveObject? known)) return known;
        bool may = MayRead(kind, space, name);
        if (!may) _unreadable.Add(kind.QualifiedResource);
        return _found[(kind, space, name)] = may ? source.Find(kind, space, name) : null;
    }

    /// <summary>The node that a finding names. It is free of charge, because a cut answer needs it too.</summary>
    internal Node NodeOf(ObjectName name) => (Node)source.Find(KindOf<Node>.Definition, "", name.Name)!;

    /// <summary>True only if the caller may know that the object does not exist.</summary>
    internal bool Lacks(KindDefinition kind, string space, string name) => Find(kind, space, name) is null && MayRead(kind, space, name);

    internal bool Lacks<T>(string space, string name) where T : HiveObject => Lacks(KindOf<T>.Definition, space, name);

    internal IReadOnlyList<T> All<T>(string space = "") where T : HiveObject
    {
        KindDefinition kind = KindOf<T>.Definition;
        if (!_lists.TryGetValue((kind, space), out object? list))
        {
            _lists[(kind, space)] = list = new MeteredList<T>(Scan(kind, space).Cast<T>(), Budget);
        }
        return (MeteredList<T>)list;
    }

    internal IEnumerable<HiveObject> Scan(KindDefinition kind, string space, string prefix = "")
    {
        if (MayList(kind, space)) return Budget.Each(source.Scan(kind, space, prefix), Cost.Examination);
        _unreadable.Add(kind.QualifiedResource);
        return Asked is { } asked && asked.Namespace == space && KindOf(asked) == kind ? [asked] : [];
    }

    private KindDefinition KindOf(HiveObject value) =>
        value is CustomObject && Kinds.TryFindStored(value.ApiVersion, value.Kind, out KindDefinition? kind)
            ? kind
            : KindCatalog.BuiltIn.Of(value);
}
