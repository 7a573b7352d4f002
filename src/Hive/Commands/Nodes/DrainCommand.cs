using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Primitives;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Nodes;

/// <summary><c>hive node drain</c>: cordons a node, and evicts its pods within their disruption budgets.</summary>
internal sealed class DrainCommand(KubernetesClient client, string node, bool losesPods, bool losesFiles)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>The lines that were printed. A budget refuses the same eviction many times.</summary>
    private readonly HashSet<string> _said = new(StringComparer.Ordinal);

    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "Name of the node" };
        var force = new Option<bool>("--force") { Description = "Also evict pods that no controller brings back" };
        var files = new Option<bool>("--delete-emptydir-data") { Description = "Also evict pods that lose the files of an emptyDir" };
        var timeout = new Option<string>("--timeout")
        {
            Description = "The longest time to wait until its pods are gone",
            DefaultValueFactory = _ => "10m",
        };
        var command = new Command("drain",
            "Cordon a node, and evict its pods within their disruption budgets. Static pods and those of DaemonSets stay")
        {
            name,
            force,
            files,
            timeout,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context =>
        {
            TimeSpan limit = DurationText.ReadTimeout(parsed, timeout);
            if (limit < Pause) throw new UsageException("--timeout must be at least 1 second");
            var drain = new DrainCommand(context.Client, parsed.GetRequiredValue(name), parsed.GetValue(force), parsed.GetValue(files));
            return drain.RunAsync(limit, cancellation);
        }));
        return command;
    }

    private async Task<int> RunAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        ApiAnswer cordon = await CordonCommands.SetAsync(client, node, isClosed: true, cancellation);
        if (!cordon.Ok) return CommandContext.Complain(cordon, "");
        Say($"{node} is cordoned");
        var standbys = new StandbyDrain(client, node, ConsoleReporter.Instance.Warn, cancellation);
        long begun = Stopwatch.GetTimestamp();
        for (bool isLate = false; ; isLate = Stopwatch.GetElapsedTime(begun) >= timeout)
        {
            ApiAnswer list = await client.GetAsync(NodeCommands.PodsOf(node), cancellation);
            if (!list.Ok) return Fail([list.Message]);
            DrainPlan plan = DrainPlan.Of(PodsIn(list), losesPods, losesFiles);
            if (plan.Refusals.Count > 0) return Fail(plan.Refusals);
            foreach (string warning in plan.Warnings.Where(_said.Add)) ConsoleReporter.Instance.Warn(warning);
            List<string> volumes = plan.Evicted.Count == 0 ? await standbys.FindUnfinishedAsync() : [];
            if (plan.Evicted.Count == 0 && volumes.Count == 0) break;
            if (isLate) return Fail(plan.Evicted.Select(Straggler).Concat(volumes));
            volumes.ForEach(Say);
            foreach (Pod pod in plan.Evicted.Where(pod => pod.Metadata.DeletionTimestamp is null))
            {
                string? refusal = await EvictAsync(pod, cancellation);
                if (refusal is not null) return Fail([refusal]);
            }
            await Task.Delay(Pause, TimeProvider.System, cancellation);
        }
        Say($"{node} is drained. {WayBack}");
        return 0;
    }

    private string WayBack => $"{ShellCommand.Cite($"hive node uncordon {node}")} lets it take pods again.";

    private static string Straggler(Pod pod) =>
        $"{DrainPlan.NameOf(pod)} is still there; ask {ShellCommand.Cite($"hive why -n {pod.Namespace} pod/{pod.Name}")}";

    private static IEnumerable<Pod> PodsIn(ApiAnswer list) =>
        (list.Body?["items"] as JsonArray ?? []).OfType<JsonNode>().Select(item => HiveJson.Read<Pod>(HiveJson.WriteNode(item)).Value!);

    /// <summary>Asks for one eviction. Returns the reason if asking again would not help.</summary>
    private async Task<string?> EvictAsync(Pod pod, CancellationToken cancellation)
    {
        var eviction = new JsonObject
        {
            ["apiVersion"] = "policy/v1",
            ["kind"] = "Eviction",
            ["metadata"] = new JsonObject { ["namespace"] = pod.Namespace, ["name"] = pod.Name },
            // A StatefulSet may have made a pod of this name on another node meanwhile.
            ["deleteOptions"] = new JsonObject { ["preconditions"] = new JsonObject { ["uid"] = pod.Metadata.Uid } },
        };
        string name = DrainPlan.NameOf(pod), path = $"/api/v1/namespaces/{pod.Namespace}/pods/{pod.Name}/eviction";
        ApiAnswer answer = await client.CreateAsync(path, eviction, cancellation);
        bool hasClaim = pod.Spec.Volumes.Any(volume => volume.PersistentVolumeClaim is not null);
        if (answer.Ok) Say($"{name} is evicted{(hasClaim ? ". If its volume is a local one, its successor waits for the node" : "")}");
        else if (answer.Code is 0 or 429 or 503 or 504) Say($"{name} waits: {CauseOf(answer)}");
        else if (answer.Code is not (404 or 409)) return $"{name}: {answer.Message}";
        return null;
    }

    private static string CauseOf(ApiAnswer refusal) =>
        refusal.Body?["details"]?["causes"] is JsonArray and [{ } cause, ..] ? $"{cause["message"]}" : refusal.Message;

    private void Say(string line)
    {
        if (_said.Add(line)) ConsoleReporter.Instance.Say(line);
    }

    private int Fail(IEnumerable<string> reasons)
    {
        foreach (string reason in reasons) ConsoleReporter.Instance.Complain(reason);
        ConsoleReporter.Instance.Complain($"{node} is cordoned, but not drained. {WayBack}");
        return CommandContext.Failed;
    }
}
