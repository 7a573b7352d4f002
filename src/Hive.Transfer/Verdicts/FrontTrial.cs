using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Objects;
using Hive.Operations.Verdicts;
using Hive.Transfer.Copying;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Transfer.Verdicts;

/// <summary>
/// Asks the web servers in front of a Compose project for the pages that lead to it. A proxy that does
/// not reach its backend is ready by all of its own checks, and answers its visitors with 502.
/// </summary>
internal sealed class FrontTrial(KubernetesClient client, PortTrial portTrial, IReporter reporter, CancellationToken cancellation)
{
    /// <summary>A slow page gets twice the time after each failure. nginx itself gives up after 60 seconds.</summary>
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(5), LongestTimeout = TimeSpan.FromSeconds(65);

    /// <summary>A backend that starts needs no advice.</summary>
    private const int FailuresBeforeAdvice = 15;

    private const int MostPages = 16, Forbidden = 403;

    /// <summary>The first page is asked for at these ports, and at all ports of these programs. Others may not expect HTTP.</summary>
    private static readonly int[] HttpPorts = [80, 8000, 8080];
    private static readonly string[] Proxies = ["nginx", "openresty", "caddy", "traefik", "httpd"];

    private readonly FrontCalls _calls = new(client, reporter, cancellation);
    private readonly Dictionary<string, ProxySettings> _settings = [];
    private readonly HashSet<(string Pod, ProxiedPage Page)> _passed = [];
    private readonly HashSet<(string Pod, int Port)> _speakingHttp = [];
    private TimeSpan _timeout = FirstTimeout;
    private int _failures;

    /// <summary>Returns a state for each Service in front of the changed pods whose server does not reach its backend.</summary>
    /// <param name="serving">All ready pods of the namespace.</param>
    public async Task<List<RolloutState>> FindBrokenAsync(IEnumerable<Pod> changed, Pod[] serving, IEnumerable<Service> services)
    {
        HashSet<string> projects = [.. changed.Select(ProjectOf).OfType<string>()];
        Service[] own = [.. services.Where(one => projects.Contains(ProjectOf(one) ?? ""))];
        IEnumerable<Backend> all = own.Select(service => new Backend(service, NamesOf([service]), [.. PodsOf(service, serving)]));
        Backend[] backends = [.. all.Where(backend => backend.Pods.Length > 0)];

        List<RolloutState> broken = await AskAllAsync(new Fronts(own, serving, backends, IsOwn: true));
        foreach (Fronts neighbours in await ReadNeighboursAsync(backends)) broken.AddRange(await AskAllAsync(neighbours));
        if (broken.Count > 0) _failures++;
        return broken;
    }

    private static string? ProjectOf(HiveObject value) => value.Metadata.Labels.Get(ComposeNames.ProjectLabel);

    private static HashSet<string> NamesOf(IEnumerable<Service> services) =>
        [.. services.SelectMany(service => DnsAliases.Of(service).Prepend(service.Name))];

    private static IEnumerable<Pod> PodsOf(Service service, Pod[] pods)
    {
        var selector = LabelQuery.OfPairs(service.Spec.Selector);
        return service.Spec.Selector.IsEmpty ? [] : pods.Where(pod => selector.Matches(pod.Metadata.Labels));
    }

    private static bool IsProxy(Pod pod) =>
        ImageReference.TryParse(pod.Spec.Containers[0].Image, out ImageReference image)
        && Proxies.Any(name => image.Repository.Split('/')[^1].StartsWith(name, StringComparison.Ordinal));

    /// <summary>Reads the other namespaces on the shared networks of the backends.</summary>
    private async Task<List<Fronts>> ReadNeighboursAsync(Backend[] backends)
    {
        if (!backends.SelectMany(backend => SharedNetworks.Of(backend.Service)).Any()) return [];
        string home = backends[0].Service.Namespace;
        ApiAnswer answer = await client.GetAsync("/api/v1/namespaces", cancellation);
        if (answer.Code == Forbidden) _calls.Warn("you may not list namespaces, so --wait asks no proxy of another project");
        if (answer.Code == Forbidden) return [];

        Namespace[] spaces = [.. RefusalException.Demand(answer).Items("items").Select(VolumeObjects.Read<Namespace>)];
        string[] joined = [.. spaces.Where(space => space.Name == home).SelectMany(SharedNetworks.Of)];
        List<Fronts> neighbours = [];
        foreach (Namespace space in spaces.Where(one => one.Name != home))
        {
            string[] common = [.. SharedNetworks.Of(space).Intersect(joined)];
            Backend[] shared = [.. backends.Where(backend => SharedNetworks.Of(backend.Service).Intersect(common).Any())];
            if (shared.Length > 0 && await ReadNeighbourAsync(space.Name, shared) is { } neighbour) neighbours.Add(neighbour);
        }
        return neighbours;
    }

    /// <summary>Returns null if the user may not read the namespace.</summary>
    private async Task<Fronts?> ReadNeighbourAsync(string space, Backend[] backends)
    {
        var reader = new ObjectReader(client, space, cancellation);
        try
        {
            Service[] services = await reader.ListAsync<Service>();
            Pod[] serving = [.. (await reader.ListAsync<Pod>()).Where(RolloutRules.IsServing)];

            // A name of the neighbour's own project wins.
            Backend[] known = [.. backends.Select(backend => backend with { Names = [.. backend.Names.Except(NamesOf(services))] })];
            return new Fronts(services, serving, known, IsOwn: false);
        }
        catch (RefusalException refusal) when (!refusal.IsPassing)
        {
            _calls.Warn($"--wait asks no proxy in the namespace {space}: {refusal.Message}");
            return null;
        }
    }

    private async Task<List<RolloutState>> AskAllAsync(Fronts fronts)
    {
        List<RolloutState> broken = [];
        foreach (Service service in fronts.Services)
        {
            int[] ports = [.. service.Spec.Ports.Where(port => port.Protocol == "TCP").Select(port => port.TargetPort.Int)];
            foreach (Pod pod in ports.Length == 0 ? [] : PodsOf(service, fronts.Serving))
            {
                if (await FindProblemAsync(pod, ports, fronts) is not { } problem) continue;
                string name = fronts.IsOwn ? pod.Name : $"{pod.Namespace}/{pod.Name}";
                broken.Add(new RolloutState(WaitTarget.Of(service), RolloutStage.Underway, $"the pod {name} {problem}"));
                break;
            }
        }
        return broken;
    }

    /// <param name="ports">Those at which visitors reach the pod.</param>
    private async Task<string?> FindProblemAsync(Pod pod, int[] ports, Fronts fronts)
    {
        ProxySettings? settings = _settings.GetValueOrDefault(pod.Metadata.Uid) ?? await _calls.ReadSettingsAsync(pod);
        if (settings is null) return "cannot be asked for its settings";
        _settings[pod.Metadata.Uid] = settings;
        foreach (Backend backend in fronts.Backends)
        {
            ProxiedPage[] pages = [.. settings.FindPages(backend.Names).Where(page => ports.Contains(page.Port)).Take(MostPages)];
            _speakingHttp.UnionWith(pages.Select(page => (pod.Metadata.Uid, page.Port)));
            string? problem = await AskForAnyAsync(pod, pages) ?? await FindClosedAsync(backend, [.. settings.FindPorts(backend.Names)]);
            if (problem is not null) return problem;
        }

        // The first page of another project's proxy may lead to a third project.
        foreach (int port in ports.Where(port => fronts.IsOwn && (HttpPorts.Contains(port) || IsProxy(pod))))
        {
            if (await AskForAnyAsync(pod, [new(ProxySettings.AnyHost, port, IsSecure: false, "/")]) is { } problem) return problem;
        }
        return null;
    }

    /// <summary>No request shows this for a route with a pattern or a login. A backend may leave some of its ports unused.</summary>
    private async Task<string?> FindClosedAsync(Backend backend, int[] ports)
    {
        foreach (Pod pod in ports.Length == 0 ? [] : backend.Pods)
        {
            if (await portTrial.AcceptsAnyAsync(pod, ports)) continue;
            return $"calls {backend.Service.Name} at port {string.Join(" or ", ports)}, where the pod {pod.Name} does not listen";
        }
        return null;
    }

    /// <summary>Returns null if one of the pages reaches its backend. The others may be for a feature that is switched off.</summary>
    private async Task<string?> AskForAnyAsync(Pod pod, ProxiedPage[] pages)
    {
        if (pages.Length == 0 || pages.Any(page => _passed.Contains((pod.Metadata.Uid, page)))) return null;
        List<string> problems = [];
        foreach (ProxiedPage page in pages)
        {
            string? problem = await AskAsync(pod, page);
            if (problem is null) _passed.Add((pod.Metadata.Uid, page));
            else problems.Add($"{problem} on port {page.Port}");
        }
        if (problems.Count == pages.Length) return _failures < FailuresBeforeAdvice ? problems[0] : $"{problems[0]}. {AdviceFor(pod)}";
        foreach (string problem in problems) _calls.Warn($"the pod {pod.Name} {problem}");
        return null;
    }

    private static string AdviceFor(Pod pod)
    {
        string kind = pod.Metadata.OwnerReferences.Any(owner => owner.Kind == nameof(DaemonSet)) ? "daemonset" : "deploy";
        string name = pod.Metadata.Labels.Get(ComposeNames.ServiceLabel) ?? pod.Name;
        return $"If it has kept an old address, {ShellCommand.Cite($"hive restart -n {pod.Namespace} {kind + "/" + name}")} helps";
    }

    /// <summary>Returns null unless the backend is missing.</summary>
    private async Task<string?> AskAsync(Pod pod, ProxiedPage page)
    {
        const int SwitchingProtocols = 101;
        PageAnswer answer = await _calls.AskAsync(pod, page, asksForUpgrade: false, _timeout);
        if (answer.IsUnreachable) return $"cannot be asked for GET {page}";
        if (answer.Status is 502 or 504 || (answer.Status == 503 && page.FailsWith503))
        {
            _speakingHttp.Add((pod.Metadata.Uid, page.Port));
            PageAnswer upgrade = await _calls.AskAsync(pod, page, asksForUpgrade: true, _timeout);
            return upgrade.Status == SwitchingProtocols ? null : $"answers GET {page} with {answer.Status}";
        }

        // A proxy is silent while it calls a dead backend. Other programs may be silent because they speak no HTTP.
        bool speaksHttp = _speakingHttp.Contains((pod.Metadata.Uid, page.Port)) || (IsProxy(pod) && HttpPorts.Contains(page.Port));
        if (!answer.IsSilent || !speaksHttp) return null;
        _timeout = _timeout * 2 < LongestTimeout ? _timeout * 2 : LongestTimeout;
        return $"does not answer GET {page}";
    }

    /// <summary>A running service of the project, with the names by which a proxy knows it.</summary>
    private sealed record Backend(Service Service, HashSet<string> Names, Pod[] Pods);

    /// <summary>The Services and ready pods of one namespace, and the backends that they can call.</summary>
    private sealed record Fronts(Service[] Services, Pod[] Serving, Backend[] Backends, bool IsOwn);
}
