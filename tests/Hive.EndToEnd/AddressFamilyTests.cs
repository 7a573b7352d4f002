using System.Net.Sockets;
using Hive.TestKit;
using Hive.TestKit.Racks;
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
    [InlineData(2)]
    [InlineData(1)]
    public async Task Pods_services_names_and_policies_work_in_each_address_family(int families)
    {
        await using Site site = await Site.StartRoutedAsync(machines: 3, hasIPv4: families == 2, hasIPv6: true);
        SiteCluster cluster = await site.StartClusterAtClientAsync(queens: 1, usesDocker: false);
        await cluster.ApplyAsync(Objects);
        await cluster.KubectlAsync("rollout", "status", "daemonset/web", "--timeout=60s");
        var pods = new List<(string Name, string[] Addresses, string Place)>();
        foreach (string line in await LinesAsync(cluster, "pods", "{.metadata.name} {.spec.nodeName} {.status.podIPs[*].ip}"))
        {
            string[] words = line.Split(' ');
            pods.Add((words[0], words[2..], await cluster.PlaceOfPodAsync(words[0])));
        }
        Assert.Equal(3, pods.Count);
        Assert.All(pods, pod => Assert.Equal(families, pod.Addresses.Length));
        Assert.All(await LinesAsync(cluster, "nodes", "{.spec.podCIDRs[*]} {.status.addresses[?(@.type=='InternalIP')].address}"),
            node => Assert.Equal(2 * families, node.Split(' ').Length));
        string[] names = [.. pods.Select(pod => pod.Name)];
        string[] services = (await cluster.KubectlAsync("get", "service", "web", "-o", "jsonpath={.spec.clusterIPs[*]}")).Split(' ');
        string dns = await cluster.KubectlAsync("get", "service", "kube-dns", "-n", "kube-system", "-o",
            "jsonpath={.spec.clusterIP}");
        Assert.Equal(families, services.Length);

        foreach (string place in pods.Select(pod => pod.Place).Append(site.Place(1)))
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
            Assert.Contains(Inside.Get(site.Place(0), node, 30080), names);
        }

        await cluster.ApplyAsync(PolicyFor(pods[0].Addresses));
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

    private static async Task<string[]> LinesAsync(SiteCluster cluster, string kind, string fields) =>
        (await cluster.KubectlAsync("get", kind, "-o", $"jsonpath={{range .items[*]}}{fields}{{'\\n'}}{{end}}")).Split('\n',
            StringSplitOptions.RemoveEmptyEntries);
}
