using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;

namespace Hive.Commands;

/// <summary>Waits until the nodes reach each other through WireGuard, after <c>encryptPodNetwork</c> was switched on.</summary>
internal static class EncryptionWatch
{
    private const int Named = 5;

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1), Patience = TimeSpan.FromSeconds(90);

    /// <summary>A drone of an earlier release reports only broken paths. It does so within this time.</summary>
    private static readonly TimeSpan EarlierDelay = TimeSpan.FromSeconds(45);

    /// <summary>Call this while the setting is off. Nodes may still show their proof from the last time that it was on.</summary>
    public static async Task AwaitEndOfProofsAsync(KubernetesClient client, CancellationToken cancellation)
    {
        async Task<string[]> FindAsync() => FindProven(NodesIn(await client.GetAsync("/api/v1/nodes", cancellation)));

        var waited = Stopwatch.StartNew();
        string[] late = await FindAsync();
        if (late.Length > 0) await Console.Error.WriteLineAsync("waiting until the nodes have applied the last change of this setting");
        while (late.Length > 0 && waited.Elapsed < Patience)
        {
            await Task.Delay(Round, cancellation);
            late = await FindAsync();
        }
        foreach (string node in late.Take(Named))
        {
            ConsoleReporter.Instance.Warn($"the result of {node} may be outdated; run `hive doctor` on its machine");
        }
    }

    /// <summary>Returns the exit code. The setting stays on in any case, so that nothing falls back to the clear unasked.</summary>
    public static async Task<int> AwaitAsync(KubernetesClient client, CancellationToken cancellation)
    {
        await Console.Error.WriteLineAsync("waiting until the nodes reach each other through WireGuard");
        var waited = Stopwatch.StartNew();
        while (true)
        {
            ApiAnswer answer = await client.GetAsync("/api/v1/nodes", cancellation);
            if (answer.Code == 403)
            {
                ConsoleReporter.Instance.Warn("whether it works is unknown, because you may not list nodes");
                return 0;
            }
            Node[] nodes = NodesIn(answer);
            string[] missing = answer.Ok ? FindMissing(nodes, waited.Elapsed) : [answer.Message];
            if (missing.Length == 0) return Succeed(nodes);
            if (waited.Elapsed > Patience) return Fail(missing);
            await Task.Delay(Round, cancellation);
        }
    }

    /// <summary>One line for each running node that has not shown working paths.</summary>
    internal static string[] FindMissing(Node[] nodes, TimeSpan waited)
    {
        string? Explain(Node node)
        {
            NodeCondition? paths = node.Status.Conditions.Find(DroneConditions.PodNetworkDegraded);
            if (paths?.Status == ConditionStatus.True) return paths.Message;
            if (TunnelIdentity.Of(node) is not { } identity) return "it has not applied the setting; run `hive doctor` on its machine";
            bool isEarlier = HiveRelease.FromKubernetes(identity.Release).Version == "0.2.0";
            bool works = isEarlier ? waited > EarlierDelay : HasProof(node);
            return works ? null : "it has not reached all other nodes";
        }

        return [.. from node in nodes.Where(IsRunning) let cause = Explain(node) where cause is not null select $"{node.Name}: {cause}"];
    }

    private static string[] FindProven(Node[] nodes) => [.. nodes.Where(IsRunning).Where(HasProof).Select(node => node.Name)];

    private static Node[] NodesIn(ApiAnswer answer) => [.. (answer.Body?["items"] as JsonArray ?? []).OfType<JsonNode>()
        .Select(item => HiveJson.Read<Node>(HiveJson.WriteNode(item)).Value).OfType<Node>()];

    private static bool HasProof(Node node) =>
        node.Status.Conditions.Find(DroneConditions.PodNetworkDegraded)?.Reason == DroneConditions.EncryptedPathsWork;

    /// <summary>The setting itself can make a node unready.</summary>
    private static bool IsRunning(Node node)
    {
        NodeCondition? ready = node.Status.Conditions.Find(NodeConditionType.Ready);
        bool isHeldUp = ready?.Message.Contains(SettingTable.EncryptPodNetwork.Name, StringComparison.Ordinal) == true;
        return ready?.Status == ConditionStatus.True || isHeldUp || NodeIsolation.IsIsolated(node);
    }

    private static int Succeed(Node[] nodes)
    {
        Console.Error.WriteLine($"{nodes.Count(IsRunning)} of {nodes.Length} nodes run, and they reach each other through WireGuard.");
        return 0;
    }

    private static int Fail(string[] missing)
    {
        foreach (string line in missing.Take(Named)) Console.Error.WriteLine(TerminalText.Line(line));
        Console.Error.WriteLine("The setting is on, but pods may not reach other nodes. "
            + "Remove the cause, or undo it: `hive config set encryptPodNetwork false`");
        return CommandContext.Failed;
    }
}
