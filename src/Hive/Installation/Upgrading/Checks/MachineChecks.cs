using System.Net;
using Hive.Configuration;
using Hive.Network;
using Hive.Network.FrontDoor;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>Lists all that a machine should serve from the cluster's objects, so that a broken drone cannot shorten the list.</summary>
internal sealed class MachineChecks(UpgradeLink link, IReadOnlyList<UpgradeMember> members)
{
    private readonly Dictionary<string, PodStartCheck> _starts = [];

    /// <summary>The pods of each node that were ready at the first look.</summary>
    private readonly Dictionary<string, HashSet<string>> _readyPods = [];

    private readonly AddressChecks _addresses = new();

    private readonly MemberChecks[] _members = [.. members.Select(member => new MemberChecks(link.Cluster, member))];

    private ClusterFile Cluster => link.Cluster;

    public async Task<List<ServingCheck>> ListAsync(CancellationToken cancellation)
    {
        List<ServingCheck> checks = [.. _members.SelectMany(member => member.List())];
        if (members.All(member => member.IsQueen)) return checks;

        Service[] stored = await link.ListAsync<Service>("/api/v1/services", cancellation);
        EndpointSlice[] slices = await link.ListAsync<EndpointSlice>("/apis/discovery.k8s.io/v1/endpointslices", cancellation);
        IngressState state = IngressState.Of(stored.FirstOrDefault(IngressState.IsItsService));
        Dictionary<string, Ingress[]> routed = await RoutedObjects.ListAsync(link, state, cancellation);
        Node[] nodes = await link.ListAsync<Node>("/api/v1/nodes", cancellation);
        foreach (Node node in nodes.Where(one => members.Contains(new(one.Name, IsQueen: false))))
        {
            Pod[] pods = await PodsOfAsync(node.Name, cancellation);
            var services = new ServiceChecks(stored, slices) { Pods = pods };
            IPAddress local = DoorCall.LocalAddressOf(NodeRange.AddressesOf(node).FirstOrDefault(IPAddress.Loopback));
            checks.AddRange(routed.SelectMany(at => at.Value.SelectMany(HostChecksAt(at.Key, local, services).Of)));
            checks.AddRange(_addresses.Of(node, state, routed.Keys));
            checks.AddRange(services.OfPorts());
            checks.AddRange(services.OfNames(node));
            checks.AddRange(OfPods(node.Name, pods));
        }
        return [.. checks.DistinctBy(check => check.Id)];
    }

    /// <summary>A program that breaks the pods also empties their Services. One pod among several may fail by itself.</summary>
    internal static CheckResult CompareReadiness(IReadOnlySet<string> readyBefore, IEnumerable<Pod> pods)
    {
        Pod[] staying = [.. pods.Where(pod => readyBefore.Contains(pod.Metadata.Uid) && pod.Metadata.DeletionTimestamp is null)];
        Pod[] lost = [.. staying.Where(pod => !PodStatuses.IsReady(pod) && !RestartOnFailure.HasCompleted(pod))];
        if (2 * lost.Length <= staying.Length) return CheckResult.Passed;
        return new($"{lost.Length} of {staying.Length} pods are no longer ready, such as {lost[0].Namespace}/{lost[0].Name}");
    }

    /// <summary>A node's own call of a private Gateway's address reaches its own proxy.</summary>
    private HostChecks HostChecksAt(string address, IPAddress local, ServiceChecks services) => address.Length == 0
        ? new HostChecks(local, Cluster.Ingress, services)
        : new HostChecks(IPAddress.Parse(address), new IngressPorts(80, 443), services) { Suffix = $"@{address}" };

    private IEnumerable<ServingCheck> OfPods(string node, Pod[] pods)
    {
        static bool MayBeServer(Pod pod) => pod.Spec.RestartPolicy == "Always" || RestartOnFailure.AppliesTo(pod.Metadata);
        static bool Serves(Pod pod) => PodStatuses.IsReady(pod) && MayBeServer(pod) && !PodStartCheck.IsTrial(pod);
        _readyPods.TryAdd(node, [.. pods.Where(Serves).Select(pod => pod.Metadata.Uid)]);
        _starts.TryAdd(node, new PodStartCheck(Path.Combine(InstalledPaths.StateFolder, node), stop => PodsOfAsync(node, stop)));
        CheckResult readiness = CompareReadiness(_readyPods[node], pods);
        yield return new(new("ready-pods", "", node), _ => Task.FromResult(readiness));
        yield return new(new("pod-start", "", node), _starts[node].RunAsync);
    }

    private Task<Pod[]> PodsOfAsync(string node, CancellationToken cancellation) =>
        link.ListAsync<Pod>($"/api/v1/pods?fieldSelector=spec.nodeName%3D{node}", cancellation);
}
