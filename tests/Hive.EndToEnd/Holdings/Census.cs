using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Holdings;

/// <summary>Finds what nodes hold for pods that have finished or are gone. The README of this folder has the rules.</summary>
internal static partial class Census
{
    private const int MostNamed = 3;

    /// <summary>A node gives things back within seconds. This allows for a busy machine, and for the back-off after a failure.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    public static async Task MustBeCleanAsync(Rack rack, CancellationToken cancellation)
    {
        using KubernetesClient client = rack.Connect();
        await MustBeCleanAsync(client, NodeHoldings.Of(rack), cancellation);
    }

    /// <summary>Waits until the ready ones of these nodes hold nothing without an owner.</summary>
    public static Task MustBeCleanAsync(KubernetesClient client, NodeHoldings[] nodes, CancellationToken cancellation) =>
        Wait.UntilAsync(() => FindProblemAsync(client, nodes, cancellation), cancellation, Patience);

    private static async Task<string?> FindProblemAsync(KubernetesClient client, NodeHoldings[] nodes, CancellationToken cancellation)
    {
        List<string> surplus = [];
        foreach (NodeHoldings node in nodes)
        {
            ApiAnswer described = await client.GetAsync($"/api/v1/nodes/{node.Node}", cancellation);
            if (described.Code == 404) continue;
            ApiAnswer pods = await client.GetAsync($"/api/v1/pods?fieldSelector=spec.nodeName%3D{node.Node}", cancellation);
            if (!described.Ok || !pods.Ok) return $"the census gets no answer about {node.Node}: {described.Message} {pods.Message}";
            if (!described.Body!.IsReady()) continue;

            var range = IPNetwork.Parse($"{described.Body!["spec"]!["podCIDR"]}");
            surplus.AddRange(FindSurplus(node, range, [.. pods.Body!.Items()]));
        }
        return surplus.Count == 0 ? null : $"the census finds holdings without an owner:\n{string.Join('\n', surplus)}";
    }

    private static IEnumerable<string> FindSurplus(NodeHoldings node, IPNetwork range, JsonNode[] pods)
    {
        JsonNode[] unfinished = [.. pods.Where(pod => $"{pod["status"]?["phase"]}" is not ("Succeeded" or "Failed"))];
        HashSet<string> knownUids = [.. pods.Select(UidOf)], unfinishedUids = [.. unfinished.Select(UidOf)];
        HashSet<IPAddress> addresses = [.. unfinished.SelectMany(AddressesOf)];
        string[] linkEnds = [.. addresses.Select(address => Convert.ToHexStringLower(address.GetAddressBytes()[^4..]))];
        bool IsOfPod(string link) => linkEnds.Any(end => link.EndsWith(end, StringComparison.Ordinal));
        IEnumerable<string> commands = node.Processes().Select(process => string.Join(' ', process.Command));

        (string Holding, IEnumerable<string> Surplus)[] findings =
        [
            ("addresses", node.Addresses().Where(range.Contains).Except(addresses).Select(address => $"{address}")),
            ("links", node.PodLinks().Where(link => !IsOfPod(link))),
            ("mounts", OfOtherPods(node.Mounts(), unfinishedUids)),
            ("cgroups", OfOtherPods(node.Cgroups(), unfinishedUids)),
            ("processes", OfOtherPods(commands, unfinishedUids)),
            ("containers of an engine", OfTooManyContainers(node.Mounts().Concat(node.Cgroups()), unfinished)),
            ("loop devices", node.LoopDevices().Where(file => file.EndsWith("(deleted)", StringComparison.Ordinal))),
            ("folders with volumes", OfOtherPods(node.NamesIn("pods"), unfinishedUids)),
            ("folders with logs", OfOtherPods(node.NamesIn("process/pods").Concat(node.NamesIn("process/exits")), knownUids)),
        ];
        foreach ((string holding, IEnumerable<string> surplus) in findings)
        {
            string[] found = [.. surplus];
            if (found.Length > 0) yield return $"{node.Node} has {found.Length} {holding}: {string.Join(", ", found.Take(MostNamed))}";
        }
    }

    private static IEnumerable<string> OfOtherPods(IEnumerable<string> names, HashSet<string> owners) =>
        names.Where(name => PodUid().Match(name) is { Success: true } uid && !owners.Contains(uid.Groups[1].Value.Replace('_', '-')));

    /// <summary>An engine names its mounts and cgroups by ids, and the API does not show those of sandboxes. So they are counted.</summary>
    private static string[] OfTooManyContainers(IEnumerable<string> paths, JsonNode[] unfinished)
    {
        string[] lists = ["initContainers", "containers", "ephemeralContainers"];
        int ContainersOf(JsonNode pod) => 1 + lists.Sum(list => (pod["spec"]![list] as JsonArray)?.Count ?? 0);

        // Docker's id of a container's root differs from that of the container.
        const int IdsOfContainer = 2;
        string[] ids = [.. paths.SelectMany(path => EngineId().Matches(path)).Select(id => id.Value).Distinct()];
        return ids.Length > IdsOfContainer * unfinished.Sum(ContainersOf) ? ids : [];
    }

    private static string UidOf(JsonNode pod) => $"{pod["metadata"]!["uid"]}";

    private static IEnumerable<IPAddress> AddressesOf(JsonNode pod) =>
        (pod["status"]?["podIPs"] as JsonArray ?? []).Select(address => IPAddress.Parse($"{address!["ip"]}"));

    /// <summary>Matches a UID that begins a name, or follows "pod". The folder of a claim begins with "pvc-" instead.</summary>
    [GeneratedRegex("(?:^|/|pod)([0-9a-f]{8}(?:[-_][0-9a-f]{4}){3}[-_][0-9a-f]{12})")]
    private static partial Regex PodUid();

    [GeneratedRegex("[0-9a-f]{64}")]
    private static partial Regex EngineId();
}
