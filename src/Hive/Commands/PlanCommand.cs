using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Commands.Applying;
using Hive.Configuration;
using Hive.Context;
using Hive.Features.Plans;
using Hive.Terminal;

namespace Hive.Commands;

/// <summary>
/// <c>hive plan -f FILE</c> and <c>hive plan --lose-node NAME</c>: predict the effect of a change.
/// Run the cluster's own controllers and scheduler on a copy of its state, with simulated nodes and
/// time. The cluster itself does not change.
/// </summary>
internal static class PlanCommand
{
    public static Command Create()
    {
        var files = new Option<string[]>("--filename", "-f")
        {
            Description = GivenFiles.Description,
            AllowMultipleArgumentsPerToken = true,
        };
        var lost = new Option<string[]>("--lose-node")
        {
            Description = "Assume that this node is lost",
            AllowMultipleArgumentsPerToken = true,
        };
        var form = new Option<string>("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };
        var command = new Command("plan", "Show the effect of manifests or of the loss of a node, without changing anything")
        {
            files,
            ApplyCommand.Recursive,
            lost,
            CommandContext.Namespace,
            form,
            GivenFiles.RemoveOrphans,
        };
        GivenFiles.AddOptionsTo(command);
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string[] manifests = parsed.GetValue(files) ?? [], nodes = parsed.GetValue(lost) ?? [];
            if (manifests.Length + nodes.Length == 0) throw new UsageException("use -f for manifests, or --lose-node for nodes");
            var given = GivenFiles.Read(parsed, manifests, parsed.GetValue(ApplyCommand.Recursive));
            ComposeApply? compose = given.Project is { } project
                ? await ComposeApply.PrepareAsync(context, project, parsed.GetValue(GivenFiles.RemoveOrphans), cancellation)
                : null;
            compose?.MentionBuilds();
            await CheckNodesAsync(context, nodes, cancellation);
            return await ClusterBranch.WithAsync(context, "", "the plan", async branch =>
            {
                OutputForm chosen = Output.ParseForm(parsed.GetValue(form) ?? "table");
                var applied = new List<AppliedObject>();
                var applier = new ManifestApplier(branch, parsed.GetValue(CommandContext.Namespace), TextWriter.Null) { Applied = applied };
                int refused = compose is null
                    ? await applier.ApplyAsync(given.Objects, cancellation)
                    : await compose.RehearseAsync(branch, applied, cancellation);
                if (refused != 0) return refused;
                ApiAnswer ran = await branch.Client.SendAsync(HttpMethod.Post,
                    $"?{string.Join('&', nodes.Select(node => $"lose={Uri.EscapeDataString(node)}"))}", null, KubernetesClient.Json,
                    KubernetesClient.Json, cancellation);
                if (!ran.Ok || ran.Body is null) return CommandContext.Complain(ran, "the plan");
                var plan = PlanAnswer.Read(ran.Body);
                ran.Body["changes"] = new JsonArray([.. applied.Select(one => one.ToJson())]);
                if (!Output.TryWrite(chosen, ran.Body))
                {
                    PlanText.WriteChanges(Console.Out, applied);
                    PlanText.WriteResult(Console.Out, plan);
                }
                return PlanText.HasTrouble(plan) ? CommandContext.Failed : 0;
            }, cancellation);
        }));
        return command;
    }

    private static async Task CheckNodesAsync(CommandContext context, string[] nodes, CancellationToken cancellation)
    {
        foreach (string node in nodes)
        {
            ApiAnswer found = await context.Client.GetAsync($"/api/v1/nodes/{Uri.EscapeDataString(node)}", cancellation);
            if (found.Code == 404) throw new UsageException($"there is no node \"{node}\"; `hive get nodes` lists them");
        }
    }
}
