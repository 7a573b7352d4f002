using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Hive.Scenarios;

/// <summary>The part of a cluster that belongs to one scenario, as the watches and the webhook have seen it.</summary>
internal sealed class Scene(string space)
{
    private readonly Lock _gate = new();
    private readonly Facts _facts = new();
    private readonly Dictionary<(string Kind, string Name), SeenObject> _objects = [];

    /// <summary>Events, requests and answers since the scenario began.</summary>
    private readonly HashSet<(string Subject, string Fact)> _history = [];

    private volatile string? _refused;
    private long _version;

    public string Namespace => space;

    /// <summary>Rises with each change.</summary>
    public long Version => Interlocked.Read(ref _version);

    /// <summary>What the metrics APIs report, by the name of the resource or metric.</summary>
    public ConcurrentDictionary<string, string> Metrics { get; } = [];

    /// <summary>Sets the pattern of the requests that the webhook refuses. Null for none.</summary>
    public void Refuse(string? pattern) => _refused = pattern;

    /// <summary>Notes a request that the webhook got, and returns whether it is allowed.</summary>
    public bool Admit(JsonElement request)
    {
        string call = $"{request.Text("operation")} {request.Text("resource", "resource")}/{request.Text("subResource")}".TrimEnd('/');
        IEnumerable<string> groups = request.Entries("userInfo", "groups").Select(group => group.ToString()).Order(StringComparer.Ordinal);
        string user = $"{request.Text("userInfo", "username")} in {string.Join(',', groups)}";
        const string Account = "^system:serviceaccount:kube-system:([^ ]+) in "
            + "system:authenticated,system:serviceaccounts,system:serviceaccounts:kube-system$";
        Note("Requests", $"{call} by {Regex.Replace(user, Account, "account $1")}");
        return _refused is not { } pattern || !Regex.IsMatch(call, $"^({pattern})$");
    }

    public void Note(string subject, string fact)
    {
        lock (_gate)
        {
            if (_history.Add((subject, fact))) _version++;
        }
    }

    public void See(string kind, JsonElement item, bool isDeleted)
    {
        if (kind == "Event")
        {
            string about = $"{item.Text("involvedObject", "kind")} {item.Text("involvedObject", "name")}";
            Note("Events", $"{about} {item.Text("type")} {item.Text("reason")}");
            return;
        }
        var seen = new SeenObject(kind, item);
        lock (_gate)
        {
            if (_facts.Learn(kind, seen.Name)) foreach (SeenObject other in _objects.Values) other.Facts = null;
            // While a refusal lasts, Kubernetes renews the times of an autoscaler's conditions in each period.
            if (!isDeleted && kind == "HorizontalPodAutoscaler" && _objects.TryGetValue((kind, seen.Name), out SeenObject? old)
                && _facts.Of(kind, old.Value).SequenceEqual(_facts.Of(kind, item)))
            {
                return;
            }
            if (isDeleted) _objects.Remove((kind, seen.Name));
            else _objects[(kind, seen.Name)] = seen;
            _version++;
        }
    }

    /// <summary>
    /// The object with this name, or else those whose masked name begins with it. Their order is the same
    /// in every run: running and ready pods come first.
    /// </summary>
    public SeenObject[] Find(string kind, string name = "")
    {
        lock (_gate)
        {
            if (_objects.TryGetValue((kind, name), out SeenObject? exact)) return [exact];
            return [.. _objects.Values
                .Where(seen => seen.Kind == kind && _facts.Mask(seen.Name).StartsWith(_facts.Mask(name), StringComparison.Ordinal))
                .OrderBy(seen => (seen.IsTerminating, seen.HasEnded, !seen.IsReady, seen.Phase != "Running"))
                .ThenBy(seen => seen.Value.Entries("metadata", "ownerReferences").Length == 0)
                .ThenBy(seen => $"{_facts.Mask(seen.Name)} {seen.Value.Text("spec", "nodeName")}", StringComparer.Ordinal)
                .ThenBy(seen => seen.Value.Text("metadata", "annotations").Length)];
        }
    }

    /// <summary>Objects with the same masked name are one subject, because Kubernetes chooses among them by chance.</summary>
    public Observation Observe(string label)
    {
        var subjects = new Dictionary<string, HashSet<string>>();
        lock (_gate)
        {
            foreach (var alike in _objects.Values.GroupBy(seen => $"{seen.Kind} {_facts.Mask(seen.Name)}"))
            {
                int count = alike.Count();
                var facts = alike.SelectMany(seen => seen.Facts ??= _facts.Of(seen.Kind, seen.Value)).CountBy(fact => fact)
                    .Select(fact => fact.Value == count ? fact.Key : $"{fact.Key} x{fact.Value}");
                subjects[alike.Key] = [$"count {count}", .. facts];
            }
            var history = _history.GroupBy(entry => entry.Subject, entry => _facts.Mask(entry.Fact));
            foreach (var noted in history) subjects[noted.Key] = [.. noted];
        }
        return new Observation(label, subjects);
    }
}
