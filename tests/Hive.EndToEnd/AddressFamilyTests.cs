using System.Net.Sockets;
using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>
/// Clusters with IPv6 on three machines: two on one segment, and one that is reached through a
/// tunnel.
/// </summary>
public sealed class AddressFamilyTests
{
    private const string Objects = """
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - name: web
                  image: hive.io/sample-web:1
                  readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {type: NodePort, ipFamilyPolicy: PreferDualStack, selector: {app: web}, ports: [{port: 80, targetPort: 8080, nodePort: 30080}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: each}
        spec: {clusterIP: None, ipFamilyPolicy: PreferDualStack, selector: {app: web}, ports: [{port: 8080}]}
        """;

    [Theory]
    [InlineData("10.42.0.0/16,fd42::/48", "10.43.0.0/16,fd43::/112", 2)]
    [InlineData("fd42::/48", "fd43::/112", 1)]
    public async Task Pods_services_names_and_policies_work_in_each_address_family(string podRange, string serviceRange, int families)
    {
        await using Machines machines = await Machines.StartAsync(3, podRange, serviceRange, queens: 1);
        await machines.KubectlAsync(Objects, "apply", "-f", "-");
        await machines.KubectlAsync(null, "rollout", "status", "daemonset/web", "--timeout=60s");
        var pods = new List<(string Name, string[] Addresses, string Place)>();
        foreach (string line in await LinesAsync(machines, "pods", "{.metadata.name} {.spec.nodeName} {.status.podIPs[*].ip}"))
        {
            string[] words = line.Split(' ');
            pods.Add((words[0], words[2..], await machines.NamespaceOfAsync(words[0], int.Parse(words[1][^1..]))));
        }
        Assert.Equal(3, pods.Count);
        Assert.All(pods, pod => Assert.Equal(families, pod.Addresses.Length));
        Assert.All(await LinesAsync(machines, "nodes", "{.spec.podCIDRs[*]} {.status.addresses[?(@.type=='InternalIP')].address}"),
            node => Assert.Equal(2 * families, node.Split(' ').Length));
        string[] names = [.. pods.Select(pod => pod.Name)];
        string[] services = (await machines.KubectlAsync(null, "get", "service", "web", "-o", "jsonpath={.spec.clusterIPs[*]}")).Split(' ');
        string dns = await machines.KubectlAsync(null, "get", "service", "kube-dns", "-n", "kube-system", "-o",
            "jsonpath={.spec.clusterIP}");
        Assert.Equal(families, services.Length);

        foreach (string place in pods.Select(pod => pod.Place).Append(machines.Namespace(1)))
        {
            foreach (var (name, addresses, _) in pods)
            {
                foreach (string address in addresses) Assert.Equal($"{address} {name}", $"{address} {Inside.Get(place, address, 8080)}");
            }
            // A pod is Ready in the API shortly before every node knows it.
            foreach (string service in services)
            {
                await Poll.UntilAsync(() => names.Contains(Inside.Get(place, service, 80)),
                    $"the Service answers at {service}");
            }
            for (int i = 0; i < families; i++)
            {
                AddressFamily family = services[i].Contains(':') ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;
                string[] expected = [.. pods.Select(pod => pod.Addresses[i]).Order(StringComparer.Ordinal)];
                Assert.Equal(services[i], Inside.Resolve(place, dns, "web.default.svc.cluster.local", family));
                await Poll.UntilAsync(
                    () => Inside.Resolve(place, dns, "each.default.svc.cluster.local", family).Split(' ')
                        .Order(StringComparer.Ordinal).SequenceEqual(expected), "the name leads to all pods");
            }
        }
        // From outside, through the node's own addresses.
        foreach (string node in families == 2 ? new[] { "10.217.0.2", "fd17::2" } : ["fd17::2"])
        {
            Assert.Contains(Inside.Get(machines.Namespace(0), node, 30080), names);
        }

        await machines.KubectlAsync(PolicyFor(pods[0].Addresses), "apply", "-f", "-");
        for (int i = 0; i < families; i++)
        {
            string target = pods[2].Addresses[i];
            await Poll.UntilAsync(() => !names.Contains(Inside.Get(pods[1].Place, target, 8080)),
                $"the policy holds at {target}");
            Assert.Equal(pods[2].Name, Inside.Get(pods[0].Place, target, 8080));
        }
    }

    private static string PolicyFor(string[] addresses) => $$"""
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: only-one}
        spec:
          podSelector: {}
          ingress: [{from: [{{string.Join(", ", addresses.Select(address => $"{{ipBlock: {{cidr: \"{address}/{(address.Contains(':') ? 128 : 32)}\"}}}}"))}}]}]
        """;

    private static async Task<string[]> LinesAsync(Machines machines, string kind, string fields) =>
        (await machines.KubectlAsync(null, "get", kind, "-o", $"jsonpath={{range .items[*]}}{fields}{{'\\n'}}{{end}}")).Split('\n',
            StringSplitOptions.RemoveEmptyEntries);
}
