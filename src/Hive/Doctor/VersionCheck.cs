using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Commands.Health;
using Hive.Primitives;

namespace Hive.Doctor;

/// <summary>Checks whether the queens answer, and whether queens, nodes and this program are the same release.</summary>
internal sealed class VersionCheck : ICheck
{
    /// <summary>Nodes of one release share a line, which names at most this many.</summary>
    private const int NamedNodes = 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        if (patient.Profile is null)
        {
            return [new Finding("cluster", Verdict.Ok, "this user has no cluster yet; `hive dev`, `hive up` or `hive install` starts one")];
        }
        var queens = await QueenCalls.AskAllAsync(patient.Profile, "/version", async answer =>
        {
            JsonNode? told = DeepJson.Parse(await answer.Content.ReadAsStringAsync(cancellation));
            return HiveRelease.FromKubernetes((string?)told?["gitVersion"], (string?)told?["gitCommit"]);
        }, cancellation);
        if (queens.All(queen => queen.Answer is null)) return Judge(HiveRelease.Current, queens, []);
        (JsonArray? nodes, string problem) = await NodesAsync(patient.Profile, cancellation);
        List<Finding> findings = Judge(HiveRelease.Current, queens, [.. (nodes ?? []).Select(node =>
            ($"{node?["metadata"]?["name"]}", HiveRelease.FromKubernetes((string?)node?["status"]?["nodeInfo"]?["kubeletVersion"])))]);
        if (nodes is null)
        {
            findings.Add(new Finding("node", Verdict.Warning, $"the nodes' versions cannot be read: {problem}", "see `hive status`"));
        }
        return findings;
    }

    internal static List<Finding> Judge(
        HiveRelease own, IReadOnlyList<(string Name, HiveRelease? Release)> queens, IReadOnlyList<(string Name, HiveRelease Release)> nodes)
    {
        List<Finding> findings = [.. queens.Select(queen => OfQueen(own, queen.Name, queen.Release))];
        findings.AddRange(nodes.GroupBy(node => node.Release, node => node.Name).Select(same => OfNodes([.. same], same.Key)));
        HiveRelease[] all = [.. queens.Select(q => q.Release).OfType<HiveRelease>().Concat(nodes.Select(node => node.Release)).Distinct()];
        if (all.Any(one => all.Any(one.DiffersFrom)))
        {
            findings.Add(new Finding("versions", Verdict.Warning, $"the cluster is mixed: {string.Join(", ", all.AsEnumerable())}",
                "finish the upgrade: the queens one after the other, then the drones"));
        }
        return findings;
    }

    private static Finding OfQueen(HiveRelease own, string queen, HiveRelease? release)
    {
        if (release is null)
        {
            return new Finding("queen", Verdict.Bad, $"{queen} does not answer",
                "see its log: `journalctl -u hive-queen@NAME`, or the folder logs next to its data");
        }
        return release.DiffersFrom(own)
            ? new Finding("queen", Verdict.Warning, $"{queen} runs {release}, this program is {own}", "upgrade the older of the two")
            : new Finding("queen", Verdict.Ok, $"{queen} runs {release}");
    }

    private static Finding OfNodes(string[] names, HiveRelease release)
    {
        string more = names.Length > NamedNodes ? $" and {names.Length - NamedNodes} more (see `hive status`)" : "";
        string verb = names.Length == 1 ? "runs" : "run";
        return new Finding("node", Verdict.Ok, $"{string.Join(", ", names.Take(NamedNodes))}{more} {verb} {release}");
    }

    internal static async Task<(JsonArray? Nodes, string Problem)> NodesAsync(ClientProfile profile, CancellationToken cancellation)
    {
        // A cluster that is only a store has no nodes.
        if (profile.Queens.Count == 0) return ([], "");
        using KubernetesClient client = KubernetesClient.Connect(profile);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Timeout);
        try
        {
            ApiAnswer answer = await client.GetAsync("/api/v1/nodes", limit.Token);
            return (answer.Ok ? answer.Body?["items"] as JsonArray ?? [] : null, answer.Message);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (null, $"no answer within {Timeout.TotalSeconds:0} s");
        }
    }
}
