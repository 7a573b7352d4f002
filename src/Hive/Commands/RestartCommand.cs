using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Commands.Applying;
using Hive.Commands.Waiting;
using Hive.Configuration;
using Hive.Context;
using Hive.Operations.Verdicts;
using Hive.Terminal;
using Hive.Transfer.Reading;

namespace Hive.Commands;

/// <summary><c>hive restart</c>: starts a rollout by the annotation that <c>kubectl rollout restart</c> sets.</summary>
internal static class RestartCommand
{
    private const string Annotation = "kubectl.kubernetes.io/restartedAt";

    public static Command Create()
    {
        var command = new Command("restart", "Replace the pods of Deployments, StatefulSets or DaemonSets by a rollout")
        {
            ObjectCommands.What,
            CommandContext.Namespace,
        };
        WaitOptions.AddTo(command);
        ComposeTarget.AddTo(command);
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            var wait = WaitOptions.Of(parsed);
            var restarted = new List<WaitTarget>();
            int code = 0;
            if (ComposeTarget.Read(parsed) is { } project)
            {
                foreach (Objects.HiveObject workload in await FindServicesAsync(context, parsed, project, cancellation))
                {
                    code = Math.Max(code, await RestartServiceAsync(context.Client, workload, wait, restarted, cancellation));
                }
                return await RolloutWait.FinishAsync(context, code, restarted, wait, cancellation);
            }
            foreach ((string label, string path) in await ObjectCommands.TargetsAsync(context, parsed, [], cancellation))
            {
                code = Math.Max(code, await RestartAsync(context.Client, label, path, restarted, startsCompleted: true, cancellation));
            }
            return await RolloutWait.FinishAsync(context, code, restarted, wait, cancellation);
        }));
        return command;
    }

    private static async Task<List<Objects.HiveObject>> FindServicesAsync(
        CommandContext context, ParseResult parsed, ComposeInput project, CancellationToken cancellation)
    {
        string[] services = parsed.GetValue(ObjectCommands.What) ?? [];
        if (services.Length == 0) throw new UsageException($"name the services: {string.Join(", ", project.Source.Services)}");

        var workloads = new List<Objects.HiveObject>();
        foreach (string service in services) workloads.Add(await ComposeTarget.FindWorkloadAsync(context, project, service, cancellation));
        return workloads;
    }

    /// <summary>A service whose program does not run has no container to restart, so it gets new pods.</summary>
    private static async Task<int> RestartServiceAsync(
        KubernetesClient client, Objects.HiveObject workload, WaitOptions wait, List<WaitTarget> restarted, CancellationToken cancellation)
    {
        var inPlace = new RestartInPlace(client, workload, wait, cancellation);
        Objects.Pod[] pods = await inPlace.ListPodsAsync();
        if (pods.Length == 0)
        {
            (string label, string path) = (ObjectReader.TitleOf(workload), ObjectReader.PathOf(workload));
            return await RestartAsync(client, label, path, restarted, startsCompleted: true, cancellation);
        }
        restarted.Add(WaitTarget.Of(Objects.HiveJson.ToNode(workload).AsObject()));
        return await inPlace.RunAsync(pods);
    }

    /// <summary>Tells why a rollout would not replace all pods of an object. Returns null if it would.</summary>
    public static string? FindObstacle(JsonObject value)
    {
        const string ByHand = "Replace a pod with `hive delete pod NAME`";
        if (($"{value["apiVersion"]}", $"{value["kind"]}") is not ("apps/v1", "Deployment" or "StatefulSet" or "DaemonSet"))
        {
            return "only Deployments, StatefulSets and DaemonSets can be restarted";
        }
        JsonNode? spec = value["spec"], strategy = spec?["updateStrategy"];
        if ((bool?)spec?["paused"] == true) return "its rollouts are paused. Remove spec.paused first";
        if ((string?)strategy?["type"] == "OnDelete") return $"its update strategy is OnDelete. {ByHand}";
        if (WaitsForUnreadyPod(value)) return $"a pod is not ready, and an ordered rollout would wait for it. {ByHand}";
        return (int?)strategy?["rollingUpdate"]?["partition"] > 0 ? $"its partition keeps some pods out of a rollout. {ByHand}" : null;
    }

    /// <summary>A Deployment whose program has completed has no pod that a rollout could replace.</summary>
    private static bool MayHaveCompleted(JsonObject value)
    {
        JsonNode? policy = value["spec"]?["template"]?["metadata"]?["annotations"]?[Objects.RestartOnFailure.Annotation];
        return (int?)value["spec"]?["replicas"] == 0 && policy is not null;
    }

    private static int AppliedReplicas(JsonObject value) => (int?)Objects.LastApplied.Read(value)?["spec"]?["replicas"] ?? 1;

    private static bool WaitsForUnreadyPod(JsonObject value)
    {
        JsonNode? status = value["status"];
        bool isOrdered = (string?)value["spec"]?["podManagementPolicy"] == "OrderedReady";
        bool isUpdating = (string?)status?["currentRevision"] != (string?)status?["updateRevision"];
        return isOrdered && !isUpdating && ((int?)status?["readyReplicas"] ?? 0) < (int?)status?["replicas"];
    }

    /// <param name="restarted">Gets the workload if its rollout has begun.</param>
    public static Task<int> RestartAsync(
        KubernetesClient client, string label, string path, List<WaitTarget> restarted, CancellationToken cancellation) =>
        RestartAsync(client, label, path, restarted, startsCompleted: false, cancellation);

    /// <param name="startsCompleted">True if the user has named the workload. Only then may a completed step run again.</param>
    private static async Task<int> RestartAsync(
        KubernetesClient client, string label, string path, List<WaitTarget> restarted, bool startsCompleted,
        CancellationToken cancellation)
    {
        ApiAnswer present = await client.GetAsync(path, cancellation);
        if (!present.Ok || present.Body is null) return CommandContext.Complain(present, label);
        if (FindObstacle(present.Body) is { } obstacle)
        {
            ConsoleReporter.Instance.Complain($"{label}: {obstacle}");
            return CommandContext.Failed;
        }
        // With whole seconds, a second restart within one second would change nothing.
        string now = TimeProvider.System.GetUtcNow().UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
        var metadata = new JsonObject { ["annotations"] = new JsonObject { [Annotation] = now } };
        var patch = new JsonObject { ["spec"] = new JsonObject { ["template"] = new JsonObject { ["metadata"] = metadata } } };
        if (startsCompleted && MayHaveCompleted(present.Body)) patch["spec"]!["replicas"] = AppliedReplicas(present.Body);
        bool isConfirmed = Console.IsInputRedirected || await ConfirmOverlapAsync(client, path, patch, cancellation);
        if (!isConfirmed) return CommandContext.Failed;
        ApiAnswer answer = await client.PatchAsync(path, patch, KubernetesClient.MergePatch, cancellation);
        CommandContext.ShowWarnings(answer);
        if (!answer.Ok) return CommandContext.Complain(answer, label);
        Console.WriteLine($"{label} is being restarted");
        restarted.Add(WaitTarget.Of(present.Body));
        return 0;
    }

    /// <summary>Asks the user if the rollout would put two writers on one volume. Returns true if it may begin.</summary>
    private static async Task<bool> ConfirmOverlapAsync(
        KubernetesClient client, string path, JsonObject patch, CancellationToken cancellation)
    {
        ApiAnswer trial = await client.PatchAsync($"{path}?dryRun=All", patch, KubernetesClient.MergePatch, cancellation);
        if (!trial.Warnings.Any(warning => warning.Contains(Objects.RolloutOverlap.Rule, StringComparison.Ordinal))) return true;
        CommandContext.ShowWarnings(trial);
        return Confirmation.Ask("Restart anyway?", "it was not restarted");
    }
}
