using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Transfer.Copying;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Waiting;

/// <summary>
/// Asks the web servers in front of a Compose project for the pages that lead to it. A proxy that does
/// not reach its backend is ready by all of its own checks, and answers its visitors with 502.
/// </summary>
internal sealed class FrontTrial(KubernetesClient client, CancellationToken cancellation)
{
    /// <summary>A slow page gets twice the time after each failure. nginx itself gives up after 60 seconds.</summary>
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(5), LongestTimeout = TimeSpan.FromSeconds(65);

    /// <summary>A backend that starts needs no advice.</summary>
    private const int FailuresBeforeAdvice = 15;

    private const int MostPages = 64, Forbidden = 403;

    /// <summary>The first page is asked for at these ports, and at all ports of these programs. Others may not expect HTTP.</summary>
    private static readonly int[] HttpPorts = [80, 8000, 8080];
    private static readonly string[] Proxies = ["nginx", "openresty", "caddy", "traefik", "httpd"];

    private readonly FrontCalls _calls = new(client, cancellation);
    private readonly Dictionary<string, string> _settings = [];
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
        Service[] backends = [.. own.Where(service => PodsOf(service, serving).Any())];

        List<RolloutState> broken = await AskAllAsync(new Fronts(own, serving, NamesOf(backends), IsOwn: true));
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
    private async Task<List<Fronts>> ReadNeighboursAsync(Service[] backends)
    {
        if (!backends.SelectMany(SharedNetworks.Of).Any()) return [];
        ApiAnswer answer = await client.GetAsync("/api/v1/namespaces", cancellation);
        if (answer.Code == Forbidden) _calls.Warn("you may not list namespaces, so --wait asks no proxy of another project");
        if (answer.Code == Forbidden) return [];

        Namespace[] spaces = [.. RefusalException.Demand(answer).Items("items").Select(VolumeObjects.Read<Namespace>)];
        string[] joined = [.. spaces.Where(space => space.Name == backends[0].Namespace).SelectMany(SharedNetworks.Of)];
        List<Fronts> neighbours = [];
        foreach (Namespace space in spaces.Where(one => one.Name != backends[0].Namespace))
        {
            string[] common = [.. SharedNetworks.Of(space).Intersect(joined)];
            HashSet<string> names = NamesOf(backends.Where(backend => SharedNetworks.Of(backend).Intersect(common).Any()));
            if (names.Count > 0 && await ReadNeighbourAsync(space.Name, names) is { } neighbour) neighbours.Add(neighbour);
        }
        return neighbours;
    }

    /// <summary>Returns null if the user may not read the namespace.</summary>
    private async Task<Fronts?> ReadNeighbourAsync(string space, HashSet<string> backends)
    {
        var reader = new ObjectReader(client, space, cancellation);
        try
        {
            Service[] services = await reader.ListAsync<Service>();
            Pod[] serving = [.. (await reader.ListAsync<Pod>()).Where(RolloutRules.IsServing)];

            // A name of the neighbour's own project wins.
            return new Fronts(services, serving, [.. backends.Except(NamesOf(services))], IsOwn: false);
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
            if (await FindProblemAsync(service, fronts) is not { } problem) continue;
            string name = service.Metadata.Labels.Get(ComposeNames.ServiceLabel) ?? service.Name;
            string restart = ShellCommand.Cite($"hive restart -n {service.Namespace} deploy/{name}");
            string text = _failures < FailuresBeforeAdvice ? problem : $"{problem}. If it has kept an old address, {restart} helps";
            broken.Add(new RolloutState(WaitTarget.Of(service), RolloutStage.Underway, text));
        }
        return broken;
    }

    private async Task<string?> FindProblemAsync(Service service, Fronts fronts)
    {
        int[] ports = [.. service.Spec.Ports.Where(port => port.Protocol == "TCP").Select(port => port.TargetPort.Int)];
        if (ports.Length == 0) return null;
        foreach (Pod pod in PodsOf(service, fronts.Serving))
        {
            string subject = fronts.IsOwn ? $"the pod {pod.Name}" : $"the pod {pod.Namespace}/{pod.Name}";
            if (await ListPagesAsync(pod, ports, fronts) is not { } pages) return $"{subject} cannot be asked for its settings";
            foreach (ProxiedPage page in pages.Where(page => !_passed.Contains((pod.Metadata.Uid, page))))
            {
                if (await AskAsync(pod, page) is { } problem) return $"{subject} {problem} on port {page.Port}";
                _passed.Add((pod.Metadata.Uid, page));
            }
        }
        return null;
    }

    /// <summary>Returns null if the pod's node does not answer.</summary>
    private async Task<ProxiedPage[]?> ListPagesAsync(Pod pod, int[] ports, Fronts fronts)
    {
        string? settings = _settings.GetValueOrDefault(pod.Metadata.Uid) ?? await _calls.ReadSettingsAsync(pod);
        if (settings is null) return null;
        _settings[pod.Metadata.Uid] = settings;

        ProxiedPage[] named = [.. new ProxySettings(fronts.Backends).FindPages(settings).Where(page => ports.Contains(page.Port))];
        _speakingHttp.UnionWith(named.Select(page => (pod.Metadata.Uid, page.Port)));
        if (named.Length > MostPages) _calls.Warn($"--wait asks the pod {pod.Name} only for {MostPages} of its pages");

        // The first page of a neighbour, or of a server with known pages, may lead to a project that is none of this command's business.
        if (named.Length > 0 || !fronts.IsOwn) return [.. named.Take(MostPages)];
        IEnumerable<int> usual = ports.Where(port => HttpPorts.Contains(port) || IsProxy(pod));
        return [.. usual.Select(port => new ProxiedPage(ProxySettings.AnyHost, port, IsSecure: false, "/"))];
    }

    /// <summary>Returns null unless the backend is missing.</summary>
    private async Task<string?> AskAsync(Pod pod, ProxiedPage page)
    {
        int status = await _calls.AskAsync(pod, page, _timeout);
        if (status == FrontCalls.Unreachable) return $"cannot be asked for GET {page}";
        if (status is 502 or 504 || (status == 503 && page.FailsWith503))
        {
            _speakingHttp.Add((pod.Metadata.Uid, page.Port));
            return $"answers GET {page} with {status}";
        }

        // A proxy is silent while it calls a dead backend. Other programs may be silent because they speak no HTTP.
        bool speaksHttp = _speakingHttp.Contains((pod.Metadata.Uid, page.Port)) || (IsProxy(pod) && HttpPorts.Contains(page.Port));
        if (status != FrontCalls.Silent || !speaksHttp) return null;
        _timeout = _timeout * 2 < LongestTimeout ? _timeout * 2 : LongestTimeout;
        return $"does not answer GET {page}";
    }

    /// <summary>The Services and ready pods of one namespace, and the names by which they know the project's running services.</summary>
    private sealed record Fronts(Service[] Services, Pod[] Serving, HashSet<string> Backends, bool IsOwn);
}
