using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Objects.Yaml;
using Hive.Primitives;
using Hive.Timeline;

namespace Hive.Diagnoses.Tests;

/// <summary>A cluster with the namespace shop and a ready node, its timeline, and a clock.</summary>
internal sealed class World : IObjectSource, ITimeline
{
    public const string Web = "containers: [{name: main, image: 'web:1', ports: [{name: http, containerPort: 8080}]}]";
    public const string Ready = "phase: Running, conditions: [{type: Ready, status: 'True'}]";

    private readonly SortedDictionary<string, HiveObject> _objects = new(StringComparer.Ordinal);
    private readonly List<TimelineEntry> _entries = [];
    private readonly Dictionary<long, HiveObject?> _earlier = [];
    private readonly List<TimelineEntry[]> _changes = [];

    public World()
    {
        Put("{kind: Namespace, metadata: {name: shop}}");
        Put("{kind: Node, metadata: {name: n1}, status: {allocatable: {pods: 110}, conditions: [{type: Ready, status: 'True'}]}}");
    }

    public DateTimeOffset Now { get; private set; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>The present time, for a manifest.</summary>
    public string Stamp => $"'{Time.From(Now)}'";

    /// <summary>Resources and subresources that the caller may not read.</summary>
    public HashSet<string> Denied { get; } = [];

    public long Revision => _entries.Count;

    public ClusterSettings Settings { get; set; } = ClusterSettings.Inherited;

    public ResourceCatalog Kinds { get; set; } = KindCatalog.BuiltIn;

    public void Pass(double seconds) => Now += TimeSpan.FromSeconds(seconds);

    /// <summary>Creates or replaces an object, and records what a user has changed. Its UID is its name.</summary>
    public HiveObject Put(string yaml)
    {
        var json = (JsonObject)YamlReader.Read(yaml, new YamlBounds(100_000, 100, 1 << 20)).Documents.Single()!;
        KindDefinition kind = Kinds.Stored.Single(one => one.Kind == (string?)json["kind"]);
        json["apiVersion"] = kind.ApiVersion;
        Decoded<HiveObject> read = kind.Read(HiveJson.WriteNode(json), BodyFormat.Json, strict: true);
        HiveObject value = kind.WithDefaults(read.Ok ? read.Value : throw new ArgumentException(read.Error));
        string space = !kind.Namespaced ? "" : value.Namespace.Length > 0 ? value.Namespace : "shop";
        string key = kind.StorageKey(space, value.Name);
        HiveObject? old = _objects.GetValueOrDefault(key);
        _objects[key] = value = value with
        {
            Metadata = value.Metadata with
            {
                Namespace = space,
                Uid = value.Name,
                CreationTimestamp = old?.Metadata.CreationTimestamp ?? Time.From(Now),
            },
        };
        IReadOnlyList<FieldChange> changes = old is null ? [] : FieldChanges.OfObject(HiveJson.ToNode(old), HiveJson.ToNode(value));
        _earlier[Revision + 1] = old;
        if (old is null || changes.Count > 0) Record(old is null ? EntryType.Created : EntryType.Changed, value, changes);
        return value;
    }

    public void Delete(HiveObject value)
    {
        _objects.Remove(Kinds.Of(value).StorageKey(value.Namespace, value.Name));
        _earlier[Revision + 1] = value;
        Record(EntryType.Deleted, value);
    }

    public void Record(EntryType type, HiveObject value, IReadOnlyList<FieldChange>? changes = null, params string[] lines)
    {
        KindDefinition kind = value is CustomObject ? Kinds.Stored.Single(one => one.Kind == value.Kind) : Kinds.Of(value);
        var name = new ObjectName(kind.Group, kind.Version, kind.Plural, kind.Kind, value.Namespace, value.Name);
        _entries.Add(new TimelineEntry(Revision + 1, Now, type, name) { User = "ada", Changes = changes ?? [], Lines = lines });
    }

    /// <summary>Makes one change of the writes, and returns its number. Other writes have no change.</summary>
    public long Command(Action write, bool isByTime = false)
    {
        int before = _entries.Count;
        write();
        IEnumerable<TimelineEntry> own = _entries.Skip(before).Where(entry => entry.Subject!.Resource != "replicasets");
        _changes.Add([.. own.Select(entry => entry with { IsGroupedByTime = isByTime })]);
        return _changes[^1][0].Revision;
    }

    public IReadOnlyList<TimelineEntry> ReadChange(long revision, WorkBudget budget) =>
        _changes.Find(change => change.Any(write => write.Revision == revision)) ?? [];

    public void SummarizeLast(string summary) => _entries[^1] = _entries[^1] with { Summary = summary };

    /// <summary>Sets a Deployment's template, and makes the ReplicaSet NAME-VERSION.</summary>
    public HiveObject Deploy(string name, string version, string spec = Web, int replicas = 1, string status = "")
    {
        string template = $"template: {{metadata: {{labels: {{app: {name}}}}}, spec: {{{spec}}}}}";
        Put($"{{kind: ReplicaSet, metadata: {{name: {name}-{version}, {Owner("Deployment", name)}}}, spec: {{{template}}}}}");
        return Put($"{{kind: Deployment, metadata: {{name: {name}}}, spec: {{replicas: {replicas}, {template}}}, status: {{{status}}}}}");
    }

    /// <summary>A pod of the ReplicaSet APP-VERSION, named APP-VERSION-NUMBER.</summary>
    public HiveObject PodOf(string app, string version, string spec = Web, string status = Ready, int number = 0) => Put(
        $"{{kind: Pod, metadata: {{name: {app}-{version}-{number}, labels: {{app: {app}, pod-template-hash: {version}}}, "
        + $"{Owner("ReplicaSet", $"{app}-{version}")}}}, spec: {{nodeName: n1, {spec}}}, status: {{{status}}}}}");

    public HiveObject Service(string name, string app, string target = "8080") =>
        Put($"{{kind: Service, metadata: {{name: {name}}}, "
            + $"spec: {{selector: {{app: {app}}}, ports: [{{port: 80, targetPort: {target}}}]}}}}");

    public void Warn(string about, string reason, string message) => Put(
        $"{{kind: Event, metadata: {{name: {about}.{Revision}}}, type: Warning, reason: {reason}, message: '{message}', "
        + $"involvedObject: {{uid: {about}, fieldPath: 'spec.containers{{main}}'}}, firstTimestamp: {Stamp}, lastTimestamp: {Stamp}}}");

    /// <summary>The status of a pod whose container has just ended for the second time.</summary>
    public string Crashed(string reason = "Error") => "phase: Running, containerStatuses: [{name: main, restartCount: 1, "
        + $"state: {{waiting: {{reason: CrashLoopBackOff}}}}, lastState: {{terminated: {{exitCode: 1, reason: {reason}, "
        + $"startedAt: {Stamp}, finishedAt: {Stamp}}}}}}}]";

    /// <summary>The status of a pod whose container has just started.</summary>
    public string Running(bool isReady) =>
        $"phase: Running, conditions: [{{type: Ready, status: '{isReady}', lastTransitionTime: {Stamp}}}], "
        + $"containerStatuses: [{{name: main, ready: {(isReady ? "true" : "false")}, state: {{running: {{startedAt: {Stamp}}}}}}}]";

    public static string Owner(string kind, string name) =>
        $"ownerReferences: [{{apiVersion: {(kind.EndsWith("Job", StringComparison.Ordinal) ? "batch" : "apps")}/v1, kind: {kind}, "
        + $"name: {name}, uid: {name}, controller: true}}]";

    public ClusterView View(params ReceivedSight[] reports) =>
        new(this, Now) { Earlier = entry => _earlier.GetValueOrDefault(entry.Revision), Sights = new(reports) };

    public Report Why() => Diagnoser.Examine(View(), this);

    public Report Why(HiveObject subject) => Diagnoser.Examine(View(), this, subject);

    /// <summary>The only diagnosis after a minute.</summary>
    public Diagnosis Later()
    {
        Pass(60);
        return Xunit.Assert.Single(Why().Diagnoses);
    }

    public HiveObject? Find(KindDefinition kind, string space, string name) => _objects.GetValueOrDefault(kind.StorageKey(space, name));

    public IEnumerable<HiveObject> Scan(KindDefinition kind, string space, string prefix)
    {
        string start = kind.StorageKey(space, prefix);
        return _objects.Where(pair => pair.Key.StartsWith(start, StringComparison.Ordinal)).Select(pair => pair.Value);
    }

    public bool MayRead(KindDefinition kind, string space, string name, string subresource = "") =>
        !Denied.Contains(kind.Plural) && !Denied.Contains(subresource);

    public IEnumerable<TimelineEntry> Read(TimelineQuery query) => Enumerable.Reverse(_entries).Where(entry => entry.Subject is { } name
        && name.Namespace == query.Namespace && name.Resource == query.Resource && (query.Name ?? name.Name) == name.Name);
}
