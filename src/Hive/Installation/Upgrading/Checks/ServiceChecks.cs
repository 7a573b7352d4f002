using System.Net;
using System.Net.Sockets;
using Hive.Network;
using Hive.Network.Dns;
using Hive.Network.Routes;
using Hive.Objects;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>Connects to Services through this machine's rules, and asks its DNS server for their names.</summary>
internal sealed class ServiceChecks(IReadOnlyList<Service> services, IEnumerable<EndpointSlice> slices)
{
    private const int AskedEndpoints = 4, DnsPort = 53, LargestAnswer = 1500;

    private static readonly TimeSpan RedialPause = TimeSpan.FromMilliseconds(100);

    private readonly ILookup<(string, string?), EndpointSlice> _slices =
        slices.ToLookup(slice => (slice.Namespace, slice.Metadata.Labels.Get("kubernetes.io/service-name")));

    /// <summary>The pods of this machine.</summary>
    public IReadOnlyList<Pod> Pods { get; init; } = [];

    public IEnumerable<ServingCheck> OfPorts()
    {
        foreach ((Service service, IPAddress address) in Addresses())
        {
            foreach (ServicePort port in service.Spec.Ports.Where(IngressFlaws.IsUsable))
            {
                var id = new CheckId("service", service.Namespace, $"{service.Name}:{port.Port}", $"{address} {port.TargetPort}");
                yield return new(id, stop => CallAsync(service, port, address, stop));
            }
        }
    }

    /// <summary>Other nodes may answer at the cluster's address, so the names are asked at the node's own.</summary>
    public IEnumerable<ServingCheck> OfNames(Node node)
    {
        if (NodeRange.Of([node]) is not [var range, ..]) yield break;
        var own = new IPEndPoint(AddressRange.Gateway(range.Pods), NodeNames.DnsPort);
        foreach ((Service service, IPAddress address) in Addresses())
        {
            IPEndPoint server = service is { Namespace: "kube-system", Name: "kube-dns" } ? new(address, DnsPort) : own;
            string name = $"{service.Name}.{service.Namespace}.svc.{ClusterDomains.Usual}";
            var id = new CheckId("dns", service.Namespace, service.Name, $"{address} {server}");
            yield return new(id, stop => ResolveAsync(server, name, address, stop));
        }
    }

    /// <summary>True if the backend of a route has no ready pod that listens.</summary>
    public Task<bool> IsDownAsync(string space, IngressServiceBackend backend, CancellationToken cancellation)
    {
        Service? service = services.FirstOrDefault(one => one.Namespace == space && one.Name == backend.Name);
        if (service?.Spec.Type == ServiceType.ExternalName) return Task.FromResult(false);
        ServicePort? port = service?.Spec.Ports
            .FirstOrDefault(one => backend.Port.Name.Length > 0 ? one.Name == backend.Port.Name : one.Port == backend.Port.Number);
        return service is null || port is null ? Task.FromResult(true) : IsDownAsync(service, port, cancellation);
    }

    /// <summary>
    /// Starts further connections until one ends, and returns its result. The cluster address picks a
    /// random pod, and a network policy may silence all pods on other nodes. With one connection,
    /// such a Service could pass by chance before the upgrade, and fail by chance after it.
    /// </summary>
    /// <param name="connect">Must have a timeout, which also limits the number of connections.</param>
    internal static async Task<SocketError> RedialAsync(Func<CancellationToken, Task<SocketError>> connect, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<SocketError>> attempts = [];
        Task<SocketError>? ended = null;
        while (ended is null)
        {
            attempts.Add(connect(stop.Token));
            await Task.WhenAny(Task.WhenAny(attempts), Task.Delay(RedialPause, CancellationToken.None));
            ended = attempts.Find(attempt => attempt.IsCompleted);
        }
        await stop.CancelAsync();
        Task all = Task.WhenAll(attempts);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await ended;
    }

    private IEnumerable<(Service, IPAddress)> Addresses()
    {
        foreach (Service service in services)
        {
            if (IPAddress.TryParse(service.Spec.ClusterIP, out IPAddress? address)) yield return (service, address);
        }
    }

    private async Task<CheckResult> CallAsync(Service service, ServicePort port, IPAddress address, CancellationToken cancellation)
    {
        var server = new IPEndPoint(address, port.Port);
        SocketError error = await RedialAsync(stop => ConnectAsync(server, stop), cancellation);
        if (error == SocketError.Success) return CheckResult.Passed;
        // Hive itself answers for this Service.
        bool isOfHive = service is { Namespace: "kube-system", Name: "kube-dns" };
        return new(new SocketException((int)error).Message, !isOfHive && await IsDownAsync(service, port, cancellation));
    }

    /// <summary>Only a refusal counts, because a broken network also makes a pod silent.</summary>
    private async Task<bool> IsDownAsync(Service service, ServicePort port, CancellationToken cancellation)
    {
        IEnumerable<IPEndPoint> ready =
            from slice in _slices[(service.Namespace, service.Name)]
            from target in slice.Ports
            where (target.Name ?? "") == port.Name && target.Port is > 0 and <= IPEndPoint.MaxPort
            from endpoint in slice.Endpoints
            where endpoint.Conditions.Ready != false
            from address in endpoint.Addresses.Take(1).Select(AddressText.Address).OfType<IPAddress>()
            select new IPEndPoint(address, target.Port.GetValueOrDefault());
        SocketError[] errors = await Task.WhenAll(ready.Take(AskedEndpoints).Select(pod => ConnectAsync(pod, cancellation)));
        return errors.Length == 0 ? !HasReadyPodHere(service) : errors.All(error => error == SocketError.ConnectionRefused);
    }

    /// <summary>If such a Service has no endpoint, the fault lies with Hive's controllers.</summary>
    private bool HasReadyPodHere(Service service) => service.Spec.Selector.Count > 0 && Pods
        .Where(pod => pod.Namespace == service.Namespace && pod.Metadata.DeletionTimestamp is null && PodStatuses.IsReady(pod))
        .Any(pod => service.Spec.Selector.All(label => pod.Metadata.Labels.Get(label.Key) == label.Value));

    private static Task<SocketError> ConnectAsync(IPEndPoint server, CancellationToken cancellation) => TryAsync(async limit =>
    {
        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server, limit);
    }, cancellation);

    private static async Task<CheckResult> ResolveAsync(IPEndPoint server, string name, IPAddress expected, CancellationToken cancellation)
    {
        byte[] answer = new byte[LargestAnswer];
        SocketError error = await TryAsync(async limit =>
        {
            using var socket = new Socket(server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(server, limit);
            await socket.SendAsync(DnsMessage.WriteQuestion(1, new DnsQuestion(name, DnsRecord.TypeOf(expected))), limit);
            await socket.ReceiveAsync(answer, limit);
        }, cancellation);
        if (error != SocketError.Success) return new(new SocketException((int)error).Message);
        bool isRight = DnsMessage.ReadAddresses(answer).Any(record => record.Address.Equals(expected));
        return isRight ? CheckResult.Passed : new($"the answer lacks {expected}");
    }

    private static async Task<SocketError> TryAsync(Func<CancellationToken, Task> call, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ServingTrial.Patience);
        try
        {
            await call(limit.Token);
            return SocketError.Success;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return SocketError.TimedOut;
        }
    }
}
