using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Diagnoses;
using Hive.Platform.Programs;
using Hive.Primitives;
using Hive.Terminal;

namespace Hive.Local;

/// <summary>The last part of the demo: a bad change, its explanation by <c>hive why</c>, and the undo that this prints.</summary>
internal sealed class DemoMistake(LocalCluster local, KubernetesClient client, Action<string> say, CancellationToken cancellation)
{
    private const string Missing = "web-token";

    private static readonly TimeSpan CommandDeadline = TimeSpan.FromMinutes(10);

    /// <summary>Returns what went wrong, or null.</summary>
    public async Task<string?> ShowAsync()
    {
        ApiAnswer web = await client.GetAsync(DemoCommand.Deployment, cancellation);
        if (!web.Ok) return $"the Deployment cannot be read: {web.Message}";
        string name = $"{web.Body?["spec"]?["template"]?["spec"]?["containers"]?[0]?["name"]}";
        var patch = (JsonObject)DeepJson.Parse($$"""
            {"spec": {"template": {"spec": {"containers": [
              {"name": "{{name}}", "envFrom": [{"secretRef": {"name": "{{Missing}}"} }] }]} } } }
            """)!;
        ApiAnswer changed = await client.PatchAsync(DemoCommand.Deployment + "?fieldManager=hive-demo", patch,
            KubernetesClient.StrategicMergePatch, cancellation);
        if (!changed.Ok) return $"the Deployment cannot be changed: {changed.Message}";
        say("a mistake: web now reads a Secret that does not exist; waiting until its rollout is stuck");

        string? undo = null;
        if (!await DemoCommand.WithinAsync(async () => (undo = await FindUndoAsync()) is not null, cancellation))
        {
            return "hive why did not find the mistake";
        }
        await RunAsync(["why"]);
        if (await RunAsync([.. undo!.Split(' ').Skip(1), "--yes"]) != 0) return "the undo failed";
        Console.WriteLine();
        if (!await DemoCommand.WithinAsync(IsHealedAsync, cancellation)) return "the undo did not heal the Deployment";
        say("the mistake is undone, and hive why finds no trouble");
        return null;
    }

    private async Task<string?> FindUndoAsync() => await DiagnosesAsync() is [var first, ..] ? first.Undo?.Command : null;

    private async Task<IReadOnlyList<Diagnosis>?> DiagnosesAsync()
    {
        ApiAnswer answer = await client.GetAsync("/hive/v1/why?namespace=default", cancellation);
        return answer.Ok ? Report.Read(answer.Body).Diagnoses : null;
    }

    private async Task<bool> IsHealedAsync()
    {
        JsonObject? web = (await client.GetAsync(DemoCommand.Deployment, cancellation)).Body;
        if (web?["status"] is not JsonObject status || (long?)status["observedGeneration"] != (long?)web["metadata"]?["generation"])
        {
            return false;
        }
        return (int?)status["replicas"] == (int?)status["availableReplicas"] && await DiagnosesAsync() is [];
    }

    /// <summary>Runs a command as a user would, and shows it with its output.</summary>
    private async Task<int> RunAsync(string[] words)
    {
        Output.Lines($"\n$ {ShellCommand.OfArguments(["hive", .. words])}");
        ProcessStartInfo start = HiveProgram.Again(["--profile", ClusterCertificates.ProfileOf(local.Cluster), .. words]);
        ProgramResult result = await ProgramRunner.RunAsync(new ProgramCall(start, CommandDeadline), cancellation);
        return result.ExitCode ?? 1;
    }
}
