using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Diagnoses;
using Hive.Operations;
using Hive.Terminal;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Nodes;

/// <summary><c>hive node remove</c>: removes a machine from the cluster for ever.</summary>
internal static class NodeCommands
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(300);

    public static Command Create() => new("node", "Take machines out of service, remove them, or decide between copies")
    {
        CordonCommands.Cordon(),
        CordonCommands.Uncordon(),
        DrainCommand.Create(),
        Remove(),
        NodeKeepCommand.Create(),
    };

    private static Command Remove()
    {
        var name = new Argument<string>("name") { Description = "Name of the node" };
        var timeout = new Option<string>("--timeout")
        {
            Description = "The longest time to wait until its pods have stopped",
            DefaultValueFactory = _ => "1m",
        };
        var command = new Command("remove",
            "Stop the pods of a machine, delete its node, and make its certificate invalid. To come back, the machine must join again")
            {
                name,
                timeout,
            };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string node = parsed.GetValue(name) ?? "", path = $"/api/v1/nodes/{Uri.EscapeDataString(node)}";
            TimeSpan limit = DurationText.ReadTimeout(parsed, timeout);
            ApiAnswer answer = await CordonCommands.SetAsync(context.Client, node, isClosed: true, cancellation);
            // The pods of a Node that was deleted may wait for this command. A removal with a wrong time can be repeated.
            bool isKnown = answer.Ok || (answer.Code == 404
                && (await HasPodsAsync(context, node, cancellation) || (await context.Client.GetAsync(RemovalOf(node), cancellation)).Ok));
            if (!isKnown)
            {
                return CommandContext.Complain(answer, "");
            }
            bool isReady = answer.Ok && IsReady(answer.Body);
            if (isReady)
            {
                await ExamineStandbysAsync(context, node, TimeSpan.Zero, cancellation);
                await StopPodsAsync(context, node, limit, cancellation);
                await AwaitStandbysAsync(context, node, limit, cancellation);
            }
            BackupHealth? backups = await ReadBackupsAsync(context, cancellation);
            string? WayBack(string[] claims) => RestoreAdvice.For(node, claims, backups, TimeProvider.System.GetUtcNow());
            string[] volumes = await NodeData.DescribeAsync(context.Client, node, isReady, WayBack, cancellation);
            // Invalidate the certificate first. Otherwise the drone would register its node again.
            answer = await context.Client.SendAsync(HttpMethod.Post, RemovalOf(node), null,
                KubernetesClient.Json, KubernetesClient.Json, cancellation);
            if (!answer.Ok) return CommandContext.Complain(answer, node);
            answer = await context.Client.DeleteAsync(path, null, cancellation);
            if (!answer.Ok && answer.Code != 404) return CommandContext.Complain(answer, node);
            Console.WriteLine(isReady
                ? $"{node} was removed. Stop Hive on that machine."
                : $"{node} was removed. It did not answer, so its pods may still run: switch it off, or run `hive uninstall` there.");
            Array.ForEach(volumes, ConsoleReporter.Instance.Say);
            return 0;
        }));
        return command;
    }

    /// <exception cref="VolumeFailure">A volume still needs the node after this time.</exception>
    private static async Task AwaitStandbysAsync(CommandContext context, string node, TimeSpan timeout, CancellationToken cancellation)
    {
        long begun = Stopwatch.GetTimestamp();
        HashSet<string> told = [];
        while (true)
        {
            StandbyHandover handover = await ExamineStandbysAsync(context, node, Stopwatch.GetElapsedTime(begun), cancellation);
            foreach (string warning in handover.Warnings.Where(told.Add)) ConsoleReporter.Instance.Warn(warning);
            if (handover.Unfinished is not [var work, ..]) return;
            if (Stopwatch.GetElapsedTime(begun) >= timeout)
            {
                throw new VolumeFailure($"{node} is only cordoned, because {work}. Repeat this command, or switch it off to accept a loss");
            }
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
    }

    /// <exception cref="VolumeFailure">The node has the last copy of a claim of the class <c>standby</c>.</exception>
    private static async Task<StandbyHandover> ExamineStandbysAsync(
        CommandContext context, string node, TimeSpan waited, CancellationToken cancellation)
    {
        var handover = await LocalOperation.AskAsync(context.Client, facts => StandbyHandover.Of(facts, node, waited), cancellation);
        if (handover.LastCopies.Count == 0) return handover;
        throw new VolumeFailure($"{node} is only cordoned, because it has the last copy of {string.Join(", ", handover.LastCopies)}. "
            + "Add a node that can be the standby, or delete the claim. To give up the data, switch the machine off and repeat this");
    }

    /// <summary>Returns null if no backup was stored. For a user who cannot read the store, the ages are unknown.</summary>
    private static async Task<BackupHealth?> ReadBackupsAsync(CommandContext context, CancellationToken cancellation)
    {
        var unknown = new BackupHealth(Interval: 0);
        if (context.Settings.Etcd.Count == 0) return unknown;
        using EtcdClient store = EtcdClient.Connect(context.Settings);
        if (await BackupRecords.ReadAsync(store, null, cancellation) is not { } records) return unknown;
        return records.Status.Written is null ? null : records.Complete(unknown);
    }

    private static string RemovalOf(string node) => $"/hive/v1/drones/{Uri.EscapeDataString(node)}/remove";

    private static async Task<bool> HasPodsAsync(CommandContext context, string node, CancellationToken cancellation) =>
        (await context.Client.GetAsync(VolumeObjects.PathOfPodsOn(node), cancellation)).Body?["items"] is JsonArray { Count: > 0 };

    private static bool IsReady(JsonObject? node) =>
        (node?["status"]?["conditions"] as JsonArray)?.Any(
            condition => (string?)condition?["type"] == "Ready" && (string?)condition["status"] == "True") == true;

    /// <summary>
    /// Deletes the node's pods and waits until they have stopped. Their controllers replace them on
    /// other nodes.
    /// </summary>
    private static async Task StopPodsAsync(CommandContext context, string node, TimeSpan timeout, CancellationToken cancellation)
    {
        long begun = Stopwatch.GetTimestamp();
        var asked = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            ApiAnswer list = await context.Client.GetAsync(VolumeObjects.PathOfPodsOn(node), cancellation);
            JsonNode[] left = [.. (list.Body?["items"] as JsonArray ?? []).OfType<JsonNode>()];
            if (list.Ok && left.Length == 0) return;
            foreach (JsonNode pod in left)
            {
                string path = $"/api/v1/namespaces/{pod["metadata"]?["namespace"]}/pods/{pod["metadata"]?["name"]}";
                if (asked.Add($"{pod["metadata"]?["uid"]}")) await context.Client.DeleteAsync(path, null, cancellation);
            }
            if (Stopwatch.GetElapsedTime(begun) >= timeout)
            {
                await Console.Error.WriteLineAsync(
                    $"{left.Length} pods of {node} have not stopped yet; they end when Hive is stopped on that machine");
                return;
            }
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
    }
}
