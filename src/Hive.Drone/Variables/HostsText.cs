using System.Text;
using Hive.Drone.Contracts;
using Hive.Objects;

namespace Hive.Drone.Variables;

/// <summary>
/// Creates a pod's <c>/etc/hosts</c>. For a pod on the machine's network, it starts with the
/// machine's file; otherwise with the pod's name and address. The pod's host aliases follow.
/// </summary>
public static class HostsText
{
    // Test suites and tools look for these exact lines.
    private const string Managed = "# Kubernetes-managed hosts file.\n";
    private const string ManagedHostNetwork = "# Kubernetes-managed hosts file (host network).\n";
    private const string Standard =
        "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\nfe00::0\tip6-localnet\nfe00::0\tip6-mcastprefix\nfe00::1\tip6-allnodes\nfe00::2\tip6-allrouters\n";

    /// <param name="ofMachine">The machine's own file, for a pod on its network.</param>
    /// <param name="zone">The pod's cluster domain.</param>
    public static string Of(Pod pod, AddressPair addresses, string hostname, string ofMachine, string zone = ClusterDomains.Usual)
    {
        var text = new StringBuilder();
        if (pod.Spec.HostNetwork)
        {
            text.Append(ManagedHostNetwork).Append(ofMachine);
        }
        else
        {
            text.Append(Managed).Append(Standard);
            bool hasDomain = pod.Spec is { Subdomain.Length: > 0, HostnameOverride: null };
            string domain = hasDomain ? $"{hostname}.{pod.Spec.Subdomain}.{pod.Namespace}.svc.{zone}\t" : "";
            string names = string.Join('\t', LastingAddress.OwnNamesOf(pod).Prepend(hostname).Distinct());
            foreach (string address in addresses.All) text.Append(address).Append('\t').Append(domain).Append(names).Append('\n');
        }
        if (pod.Spec.HostAliases.Count == 0) return text.ToString();
        text.Append("\n# Entries added by HostAliases.\n");
        foreach (HostAlias alias in pod.Spec.HostAliases) text.Append(alias.Ip).Append('\t').AppendJoin('\t', alias.Hostnames).Append('\n');
        return text.ToString();
    }
}
