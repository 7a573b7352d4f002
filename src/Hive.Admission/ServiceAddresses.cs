using System.Buffers.Binary;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Assigns cluster addresses and node ports to Services. Finds free ones by reading all Services,
/// so none can be lost. The commit requires that no Service was written in the meantime. So two
/// simultaneous requests cannot get the same address.
/// </summary>
public sealed class ServiceAddresses(ServiceNetwork network) : IAdmissionRule
{
    private const string Field = "spec.clusterIPs";

    public Status? Admit(AdmissionCall call)
    {
        if (call.New is not Service service || call.Subresource.Length > 0) return null;
        var old = call.Old as Service;
        service = Released(service, old);
        var errors = new FieldErrors();
        service = WithPolicies(service with { Spec = ServiceFamilies.Settle(service.Spec, old?.Spec, network.Ranges.Families, errors) });
        if (!errors.None) return call.Kind.InvalidStatus(service.Metadata.Name, errors.Causes);
        if (NeedsAddress(service) || NeedsPorts(service) || (WantsHealthPort(service) && service.Spec.HealthCheckNodePort == 0)
            || (old is null ? HasChosen(service) : Changed(old, service)))
        {
            if (Allocate(call, ref service, old) is { } refused) return refused;
            call.RelyOnAll<Service>();
        }
        call.New = service;
        return null;
    }

    private static bool IsExternal(Service service) => service.Spec.Type == ServiceType.ExternalName;

    private static bool WantsPorts(Service service) => service.Spec.Type is ServiceType.NodePort or ServiceType.LoadBalancer;

    /// <summary>External load balancers use this port to check whether a node has a backend.</summary>
    private static bool WantsHealthPort(Service service) =>
        service.Spec is { Type: ServiceType.LoadBalancer, ExternalTrafficPolicy: ServiceExternalTrafficPolicy.Local };

    /// <summary>True if the Service has fewer addresses than families.</summary>
    private static bool NeedsAddress(Service service) =>
        !IsExternal(service) && !ServiceAddressing.IsHeadless(service.Spec)
            && service.Spec.ClusterIPs.Count < service.Spec.IpFamilies.Count;

    private static bool NeedsPorts(Service service) =>
        WantsPorts(service) && service.Spec.AllocateLoadBalancerNodePorts != false && service.Spec.Ports.Any(port => port.NodePort == 0);

    private static bool HasChosen(Service service) =>
        (service.Spec.ClusterIP.Length > 0 && !ServiceAddressing.IsHeadless(service.Spec))
            || service.Spec.Ports.Any(port => port.NodePort > 0) || service.Spec.HealthCheckNodePort > 0;

    private static bool Changed(Service old, Service service) =>
        !old.Spec.ClusterIPs.SequenceEqual(service.Spec.ClusterIPs) || old.Spec.HealthCheckNodePort != service.Spec.HealthCheckNodePort
            || !old.Spec.Ports.Select(port => port.NodePort).SequenceEqual(service.Spec.Ports.Select(port => port.NodePort));

    /// <summary>Removes addresses and ports that the Service's type does not use.</summary>
    private static Service Released(Service service, Service? old)
    {
        ServiceSpec spec = service.Spec;
        // Older versions kept the families of a Service that became ExternalName, so it may still have them.
        if (old is not null && IsExternal(service))
        {
            if (spec.ClusterIP == old.Spec.ClusterIP && spec.ClusterIPs.SequenceEqual(old.Spec.ClusterIPs))
            {
                spec = spec with { ClusterIP = "", ClusterIPs = [] };
            }
            if (spec.IpFamilies.SequenceEqual(old.Spec.IpFamilies)) spec = spec with { IpFamilies = [] };
            if (spec.IpFamilyPolicy == old.Spec.IpFamilyPolicy) spec = spec with { IpFamilyPolicy = null };
        }
        // Older versions also stored families that contradict the addresses. The addresses stay.
        else if (old is not null && spec.IpFamilies.SequenceEqual(old.Spec.IpFamilies)
            && ServiceAddressing.FamiliesOf(old.Spec)[0] != old.Spec.IpFamilies.FirstOrDefault())
        {
            spec = spec with { IpFamilies = [] };
        }
        if (old is not null && WantsPorts(old) && !WantsPorts(service))
        {
            spec = spec with { Ports = [.. spec.Ports.Select(port => port.NodePort == 0 ? port : port with { NodePort = 0 })] };
        }
        if (old is not null && WantsHealthPort(old) && !WantsHealthPort(service)) spec = spec with { HealthCheckNodePort = 0 };
        if (old?.Spec.Type == ServiceType.LoadBalancer && spec.Type != ServiceType.LoadBalancer)
        {
            spec = spec with { LoadBalancerClass = null, AllocateLoadBalancerNodePorts = null };
        }
        return service with { Spec = spec };
    }

    private static Service WithPolicies(Service service)
    {
        if (IsExternal(service)) return service;
        ServiceSpec spec = service.Spec;
        return service with
        {
            Spec = spec with
            {
                InternalTrafficPolicy = spec.InternalTrafficPolicy ?? "Cluster",
                ExternalTrafficPolicy = spec.ExternalTrafficPolicy.Length == 0 && WantsPorts(service)
                    ? "Cluster"
                    : spec.ExternalTrafficPolicy,
            },
        };
    }

    private Status? Allocate(AdmissionCall call, ref Service service, Service? old)
    {
        var addresses = new SortedSet<string>(StringComparer.Ordinal);
        var ports = new SortedSet<int>();
        string own = old?.Metadata.Uid ?? service.Metadata.Uid;
        foreach (Service other in call.Cluster.All<Service>())
        {
            if (other.Metadata.Uid == own) continue;
            addresses.UnionWith(other.Spec.ClusterIPs.Select(Canonical));
            if (other.Spec.ClusterIP.Length > 0) addresses.Add(Canonical(other.Spec.ClusterIP));
            foreach (ServicePort port in other.Spec.Ports.Where(port => port.NodePort > 0)) ports.Add(port.NodePort);
            if (other.Spec.HealthCheckNodePort > 0) ports.Add(other.Spec.HealthCheckNodePort);
        }
        uint seed = BinaryPrimitives.ReadUInt32LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(service.Metadata.Uid)));
        return SetAddresses(call, ref service, addresses, seed, old) ?? SetPorts(call, ref service, ports, seed);
    }

    /// <summary>The text by which addresses are compared. An IPv6 address can be written in several ways.</summary>
    private static string Canonical(string address) => IPAddress.TryParse(address, out IPAddress? parsed) ? parsed.ToString() : address;

    /// <summary>Checks the addresses that the Service asks for, and chooses the others: one for each of its families.</summary>
    private Status? SetAddresses(AdmissionCall call, ref Service service, SortedSet<string> taken, uint seed, Service? old)
    {
        ServiceSpec spec = service.Spec;
        if (IsExternal(service) || ServiceAddressing.IsHeadless(spec)) return null;
        var addresses = spec.ClusterIPs.ToList();
        // The addresses that the Service has cannot change. Validation refuses that.
        int kept = old?.Spec.ClusterIPs.Count ?? 0;
        for (int i = kept; i < spec.IpFamilies.Count; i++)
        {
            // The cluster had this family when the Service was made.
            if (network.Ranges.Of(spec.IpFamilies[i]) is not { } range) continue;
            if (i >= addresses.Count)
            {
                if (FreeAddress(range, taken, seed) is not { } free)
                {
                    return AdmissionErrors.Invalid(call, Field, "Invalid value: []string(nil): failed to allocate IP: range is full");
                }
                addresses.Add(free);
            }
            else if (Refusal(addresses[i], range, taken) is { } problem)
            {
                return AdmissionErrors.Invalid(call, Field,
                    $"Invalid value: []string{{{string.Join(", ", addresses.Select(address => $"\"{address}\""))}}}: failed to allocate IP {addresses[i]}: {problem}");
            }
        }
        service = service with { Spec = spec with { ClusterIP = addresses.FirstOrDefault() ?? "", ClusterIPs = addresses } };
        return null;
    }

    /// <summary>Null also for a text that is no address. Validation refuses that.</summary>
    private static string? Refusal(string asked, IPNetwork range, SortedSet<string> taken) =>
        !IPAddress.TryParse(asked, out IPAddress? address) ? null
        : !range.Contains(address) ? $"the provided IP is not in the valid range. The range of valid IPs is {range}"
        : taken.Contains(Canonical(asked)) ? "provided IP is already allocated" : null;

    private static Status? SetPorts(AdmissionCall call, ref Service service, SortedSet<int> ports, uint seed)
    {
        var range = call.Cluster.Settings.Get(SettingTable.NodePortRange);
        var list = new List<ServicePort>();
        foreach (ServicePort port in service.Spec.Ports)
        {
            if (!WantsPorts(service) || (port.NodePort == 0 && service.Spec.AllocateLoadBalancerNodePorts == false))
            {
                list.Add(port);
                continue;
            }
            int chosen = port.NodePort > 0 ? port.NodePort : FreePort(range, ports, seed);
            string field = $"spec.ports[{list.Count}].nodePort";
            if (chosen == 0) return AdmissionErrors.Invalid(call, field, "Invalid value: 0: range is full");
            // The range may have been another one when the Service got its port.
            bool isKept = call.Old is Service old && old.Spec.Ports.Any(had => had.NodePort == chosen);
            if (!isKept && (chosen < range.First || chosen > range.Last))
            {
                return AdmissionErrors.Invalid(call, field,
                    $"Invalid value: {chosen}: provided port is not in the valid range. The range of valid ports is {range.First}-{range.Last}");
            }
            if (!ports.Add(chosen) && !list.Any(own => own.NodePort == chosen && own.Protocol != port.Protocol))
            {
                return AdmissionErrors.Invalid(call, field, $"Invalid value: {chosen}: provided port is already allocated");
            }
            list.Add(port with { NodePort = chosen });
        }
        int health = service.Spec.HealthCheckNodePort;
        if (WantsHealthPort(service) && health == 0) health = FreePort(range, ports, seed);
        else if (health > 0 && !ports.Add(health))
        {
            return AdmissionErrors.Invalid(call, "spec.healthCheckNodePort",
                $"Invalid value: {health}: provided port is already allocated");
        }
        service = service with { Spec = service.Spec with { Ports = list, HealthCheckNodePort = health } };
        return null;
    }

    /// <summary>
    /// Null if all addresses are used. The first and the last address of the range and reserved
    /// addresses are never assigned.
    /// </summary>
    private static string? FreeAddress(IPNetwork range, SortedSet<string> taken, uint seed)
    {
        int first = ServiceRange.FirstFree(range);
        uint usable = (uint)(ServiceRange.Size(range) - first - 1);
        for (uint step = 0; step < usable; step++)
        {
            string candidate = ServiceRange.At(range, first + (int)((seed + step) % usable)).ToString();
            if (!taken.Contains(candidate)) return candidate;
        }
        return null;
    }

    private static int FreePort((int First, int Last) range, SortedSet<int> taken, uint seed)
    {
        int count = range.Last - range.First + 1;
        for (int step = 0; step < count; step++)
        {
            int candidate = range.First + (int)((seed + (uint)step) % (uint)count);
            if (!taken.Contains(candidate)) return candidate;
        }
        return 0;
    }
}
