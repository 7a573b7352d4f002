using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Tunnels;

/// <summary>The target of a proxied request.</summary>
/// <param name="Drone">The drone of the pod's node, which makes the connection. Null if the address
/// does not belong to a pod; this queen then connects itself.</param>
public sealed record ProxyRoute(string Scheme, DroneAddress? Drone, string Namespace, string Pod, string Address, int Port)
{
    public async Task<Stream> ConnectAsync(DroneDialer dialer, CancellationToken cancellation) => Drone is not null
        ? await dialer.ConnectAsync(Drone, Namespace, Pod, Port, cancellation)
        : await Dialing.ConnectAsync(new DnsEndPoint(Address, Port), cancellation);
}

/// <summary>Finds the target for a proxy path of a pod or Service.</summary>
public sealed class ProxyRoutes(ObjectStorage storage, StoreClient store)
{
    public async ValueTask<Outcome<ProxyRoute>> FindAsync(ResourceCall call)
    {
        if (ProxyName.TryParse(call.Name) is not { } name)
        {
            return StatusErrors.BadRequest($"invalid {call.Kind.Singular} request \"{call.Name}\"");
        }
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(call.Cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        return call.Kind.Kind == "Pod" ? ToPod(at, call, name) : ToService(at, call.Namespace, name, call.Name);
    }

    private Outcome<ProxyRoute> ToPod(StoreSnapshot at, ResourceCall call, ProxyName name)
    {
        if (storage.Find<Pod>(at, call.Namespace, name.Name) is not { } pod)
        {
            return StatusErrors.NotFound(call.Kind.Plural, call.Kind.Group, name.Name);
        }
        int port = name.Port.Length == 0
            ? pod.Value.Spec.Containers.SelectMany(container => container.Ports).FirstOrDefault()?.Port ?? DefaultPort(name)
            : NumberOf(name.Port);
        if (port == 0) return StatusErrors.BadRequest($"invalid pod request \"{call.Name}\": {name.Port} is not a port");
        if (pod.Value.Status.PodIP.Length == 0) return StatusErrors.BadRequest("address not allowed");
        return Route(at, call.Namespace, pod.Value.Metadata.Name, pod.Value.Status.PodIP, port, name);
    }

    /// <summary>The server of a webhook or an APIService. Unlike a user's proxy, it may be behind an external name.</summary>
    public Outcome<ProxyRoute> ToServer(string @namespace, string service, int port)
    {
        StoreSnapshot at = storage.Local;
        return storage.Find<Service>(at, @namespace, service)?.Value.Spec is { Type: ServiceType.ExternalName } external
            ? new ProxyRoute("https", null, @namespace, "", external.ExternalName, port)
            : ToService(at, @namespace, new ProxyName("https", service, port.ToString(CultureInfo.InvariantCulture)), service);
    }

    /// <summary>A ready pod, or another address, of a Service's port.</summary>
    /// <param name="shown">The Service's name as the caller wrote it, for errors.</param>
    private Outcome<ProxyRoute> ToService(StoreSnapshot at, string @namespace, ProxyName name, string shown)
    {
        if (storage.Find<Service>(at, @namespace, name.Name) is not { } service) return StatusErrors.NotFound("services", "", name.Name);
        string port = name.Port;
        if (NumberOf(port) is > 0 and var number)
        {
            if (service.Value.Spec.Ports.FirstOrDefault(candidate => candidate.Port == number) is not { } numbered)
            {
                return StatusErrors.Unavailable($"no service port {number} found for service \"{name.Name}\"");
            }
            port = numbered.Name;
        }
        ImmutableArray<(EndpointAddress Address, int Port)> ready =
            storage.Find<Endpoints>(at, @namespace, name.Name) is not { } endpoints ? [] :
            [
                .. from subset in endpoints.Value.Subsets
                   from served in subset.Ports
                   where served.Name == port
                   from address in subset.Addresses
                   select (address, served.Port),
            ];
        if (ready.IsEmpty) return StatusErrors.Unavailable($"no endpoints available for service \"{shown}\"");
        (EndpointAddress chosen, int target) = ready[Random.Shared.Next(ready.Length)];
        return chosen.TargetRef is { Kind: "Pod" } pod
            ? Route(at, @namespace, pod.Name, chosen.Ip, target, name)
            : new ProxyRoute(name.Scheme, null, @namespace, "", chosen.Ip, target);
    }

    private Outcome<ProxyRoute> Route(StoreSnapshot at, string @namespace, string pod, string address, int port, ProxyName name)
    {
        string node = storage.Find<Pod>(at, @namespace, pod)?.Value.Spec.NodeName ?? "";
        return storage.Find<Node>(at, "", node) is { } known && DroneAddress.Of(known.Value) is { } drone
            ? new ProxyRoute(name.Scheme, drone, @namespace, pod, address, port)
            : StatusErrors.Unavailable($"node \"{node}\" of pod {pod} has no address for its drone");
    }

    private static int DefaultPort(ProxyName name) => name.Scheme == "https" ? 443 : 80;

    private static int NumberOf(string port) =>
        ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number) ? number : 0;
}
