using System.Collections.Concurrent;
using System.Globalization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;

namespace Hive.Api.Metrics;

/// <summary>
/// Counts requests by type and result, and serves <c>/metrics</c>. Uses the names of Kubernetes'
/// API server, so that its dashboards and alerts work.
/// </summary>
public sealed class RequestMetrics(ServedResources served, IReadOnlyList<IMetricsSource> others) : IEndpoint
{
    /// <summary>The code of a request whose client disconnected before the answer.</summary>
    public const int ClientGone = 499;

    private const string Requests = "apiserver_request_total", Durations = "apiserver_request_duration_seconds",
        InFlight = "apiserver_current_inflight_requests";

    /// <summary>Bucket limits of Kubernetes' own histogram, in milliseconds.</summary>
    private static readonly int[] Bounds = [5, 25, 50, 100, 200, 400, 600, 800, 1000, 1250, 1500, 2000, 3000, 4000, 5000, 6000, 8000,
        10_000, 15_000, 20_000, 30_000, 45_000, 60_000];

    private readonly ConcurrentDictionary<(Subject Subject, int Code), long> _ended = new();
    private readonly ConcurrentDictionary<Subject, DurationHistogram> _durations = new();

    /// <summary>The version in which each resource that has series was last asked for.</summary>
    private readonly ConcurrentDictionary<(string Group, string Resource), string> _versions = new();
    private long _reading, _writing, _watching;

    /// <summary>The labels of one series.</summary>
    private readonly record struct Subject(string Verb, string Group, string Resource, string Subresource, string Scope)
    {
        public string Labels => $"component=\"apiserver\",group={MetricsText.Quoted(Group)},resource={MetricsText.Quoted(Resource)}"
            + $",scope=\"{Scope}\",subresource={MetricsText.Quoted(Subresource)},verb=\"{Verb}\"";
    }

    public void Begin(AccessRequest request) => Interlocked.Increment(ref KindOf(request));

    public void End(ApiRequest request, int code, TimeSpan took)
    {
        // The access is null if the request was refused before its content was analysed.
        if (request.Access is not null) Interlocked.Decrement(ref KindOf(request.Access));
        Subject subject = SubjectOf(request.Access, code, IsServed(request.Target));
        if (subject.Resource.Length > 0) Note((subject.Group, subject.Resource), request.Target!.Version);
        _ended.AddOrUpdate((subject, code), 1, (_, before) => before + 1);
        // Watches are not measured, because the client determines their duration.
        if (subject.Verb != "WATCH")
        {
            _durations.GetOrAdd(subject, _ => new DurationHistogram([.. Bounds.Select(bound => TimeSpan.FromMilliseconds(bound))]))
                .Observe(took);
        }
    }

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != "/metrics") return false;
        ForgetDeletedDefinitions();
        var text = new MetricsText();
        Write(text);
        foreach (IMetricsSource source in others) source.Write(text);
        await ResponseWriting.WriteTextAsync(request.Http, 200, text.ToString(), request.Limits);
        return true;
    }

    private void Write(MetricsText text)
    {
        text.Family("kubernetes_build_info", "gauge", "The version of the Kubernetes API.");
        text.Sample("kubernetes_build_info", $"git_version={MetricsText.Quoted(HiveVersion.Distribution)}", 1);
        text.Family(InFlight, "gauge", "Requests in progress, without watches.");
        text.Sample(InFlight, "request_kind=\"readOnly\"", Volatile.Read(ref _reading));
        text.Sample(InFlight, "request_kind=\"mutating\"", Volatile.Read(ref _writing));
        text.Gauge("apiserver_longrunning_requests", "Open watches.", Volatile.Read(ref _watching));
        text.Family(Requests, "counter", "Completed requests, by resource, verb and HTTP status code.");
        foreach (((Subject subject, int code), long count) in _ended.ToArray()
            .OrderBy(entry => entry.Key.Subject.Labels, StringComparer.Ordinal)
            .ThenBy(entry => entry.Key.Code))
        {
            text.Sample(Requests, string.Create(CultureInfo.InvariantCulture, $"code=\"{code}\",{subject.Labels}"), count);
        }
        // Dashboards for Kubernetes 1.26 and later use the second name.
        foreach (string name in new[] { Durations, "apiserver_request_sli_duration_seconds" })
        {
            text.Family(name, "histogram", "Duration of requests, without watches.");
            foreach ((Subject subject, DurationHistogram durations) in _durations.ToArray().OrderBy(entry => entry.Key.Labels,
                StringComparer.Ordinal))
            {
                text.Histogram(name, subject.Labels, durations);
            }
        }
    }

    private void Note((string Group, string Resource) resource, string version)
    {
        bool isKnown = _versions.TryGetValue(resource, out string? last);
        if (last != version) _versions[resource] = version;
        // Series would pile up if no client read the metrics.
        if (!isKnown) ForgetDeletedDefinitions();
    }

    private void ForgetDeletedDefinitions()
    {
        ResourceCatalog catalog = served.Current;
        foreach (((string group, string name), string asked) in _versions)
        {
            if (!catalog.TryFind(group, asked, name, out _)) _versions.TryRemove((group, name), out _);
        }
        bool IsGone(Subject subject) => subject.Resource.Length > 0 && !_versions.ContainsKey((subject.Group, subject.Resource));
        foreach ((Subject, int) key in _ended.Keys.Where(key => IsGone(key.Subject))) _ended.TryRemove(key, out _);
        foreach (Subject subject in _durations.Keys.Where(IsGone)) _durations.TryRemove(subject, out _);
    }

    private ref long KindOf(AccessRequest request)
    {
        if (request.Verb == "watch") return ref _watching;
        if (request.IsRead) return ref _reading;
        return ref _writing;
    }

    /// <summary>Only served resources become labels. Otherwise a client could use up memory by inventing names.</summary>
    private bool IsServed(RequestTarget? target) =>
        target is not null && served.Current.TryFind(target.Group, target.Version, target.Resource, out KindDefinition? kind)
        && (target.Subresource is "" or "proxy" || kind.FindSubResource(target.Subresource) is not null);

    /// <summary>For a refused or unanswered request, the resource is not included.</summary>
    private static Subject SubjectOf(AccessRequest? request, int code, bool isServed)
    {
        if (!isServed || request is not { IsResource: true } || code is 400 or 401 or 403 or 404 or 405 or ClientGone)
        {
            return new Subject(VerbOf(request?.Verb ?? ""), "", "", "", "");
        }
        string scope = request.Name.Length > 0 ? "resource" : request.Namespace.Length > 0 ? "namespace" : "cluster";
        return new Subject(VerbOf(request.Verb), request.Group, request.Resource, request.Subresource, scope);
    }

    private static string VerbOf(string verb) => verb switch
    {
        "get" => "GET",
        "list" => "LIST",
        "watch" => "WATCH",
        "create" or "post" => "POST",
        "update" or "put" => "PUT",
        "patch" => "PATCH",
        "delete" => "DELETE",
        "deletecollection" => "DELETECOLLECTION",
        _ => "other",
    };
}
