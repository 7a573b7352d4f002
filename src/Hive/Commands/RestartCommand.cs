using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Commands.Applying;
using Hive.Commands.Waiting;
using Hive.Configuration;
using Hive.Context;
using Hive.Operations;
using Hive.Operations.Verdicts;
using Hive.Terminal;
using Hive.Transfer.Reading;

namespace Hive.Commands;

/// <summary><c>hive restart</c>: replaces the pods of workloads by a rollout.</summary>
internal static class RestartCommand
{
    public static Command Create()
    {
        var command = new Command("restart",
            "Replace the pods of Deployments, StatefulSets or DaemonSets by a rollout. With --compose, restart containers in place")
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

    /// <summary>A Deployment whose program has completed has no pod that a rollout could replace.</summary>
    private static bool MayHaveCompleted(JsonObject value)
    {
        JsonNode? policy = value["spec"]?["template"]?["metadata"]?["annotations"]?[Objects.RestartOnFailure.Annotation];
        return (int?)value["spec"]?["replicas"] == 0 && policy is not null;
    }

    private static int AppliedReplicas(JsonObject value) => (int?)Objects.LastApplied.Read(value)?["spec"]?["replicas"] ?? 1;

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
        if (WorkloadRestart.FindObstacle(present.Body) is { } obstacle)
        {
            ConsoleReporter.Instance.Complain($"{label}: {obstacle}");
            return CommandContext.Failed;
        }
        JsonObject patch = WorkloadRestart.PatchAt(TimeProvider.System.GetUtcNow());
        if (startsCompleted && MayHaveCompleted(present.Body)) patch["spec"]!["replicas"] = AppliedReplicas(present.Body);
        if (!await ConfirmOverlapAsync(client, path, patch, cancellation)) return CommandContext.Failed;
        ApiAnswer answer = await client.PatchAsync(path, patch, KubernetesClient.MergePatch, cancellation);
        CommandContext.ShowWarnings(answer);
        if (!answer.Ok) return CommandContext.Complain(answer, label);
        Console.WriteLine($"{label} is being restarted");
        restarted.Add(WaitTarget.Of(present.Body));
        return 0;
    }

    /// <summary>Asks the user if the rollout would put two writers on one volume. Returns true if it may begin.</summary>
    public static async Task<bool> ConfirmOverlapAsync(
        KubernetesClient client, string path, JsonObject patch, CancellationToken cancellation)
    {
        if (Console.IsInputRedirected) return true;
        ApiAnswer trial = await client.PatchAsync($"{path}?dryRun=All", patch, KubernetesClient.MergePatch, cancellation);
        if (!trial.Warnings.Any(warning => warning.Contains(Objects.RolloutOverlap.Rule, StringComparison.Ordinal))) return true;
        CommandContext.ShowWarnings(trial);
        return Confirmation.Ask("Restart anyway?", "it was not restarted");
    }
}
