using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;
using Hive.Transfer;
using Hive.Transfer.Copying;
using Hive.Transfer.Moving;

namespace Hive.Commands.Moving;

/// <summary><c>hive import</c>: reports what will become of another cluster's objects, and copies them.</summary>
internal static class ImportCommand
{
    private const string SystemNamespace = "/api/v1/namespaces/kube-system";

    private static readonly Option<string?> From = new("--from-kubeconfig") { Description = "Kubeconfig of the old cluster" };
    private static readonly Option<string?> FromContext = new("--from-context") { Description = "Its context (default: the current one)" };
    private static readonly Option<string[]> Skipped = new("--skip-namespace") { Description = "Leave a namespace out; can be repeated" };
    private static readonly Option<string[]> Nodes = new("--node") { Description = "OLD=NEW: the name of a node in Hive; can be repeated" };
    private static readonly Option<bool> Overwrite = new("--overwrite") { Description = "Also replace objects that are different in Hive" };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only print the report" };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask" };

    private static readonly Option<string> Wait = new("--wait", "--timeout")
    {
        Description = "How long to wait for the pods of webhooks and aggregated APIs (default: 2m)",
    };

    private static readonly Option<bool> Resume = new("--resume-cronjobs")
    {
        Description = "Copy nothing, and start the CronJobs that an import has suspended",
    };

    public static Command Create()
    {
        var command = new Command("import", "Copy the objects of a running Kubernetes or k3s cluster, which is only read")
        {
            From, FromContext, Skipped, Nodes, Overwrite, Wait, DryRun, Yes, Resume,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed,
            context => RunAsync(parsed, context.Client, cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, KubernetesClient client, CancellationToken cancellation)
    {
        string? kubeconfig = parsed.GetValue(From);
        if (kubeconfig is not null == parsed.GetValue(Resume))
        {
            throw new UsageException("give either --from-kubeconfig FILE or --resume-cronjobs");
        }
        (ImportChoices choices, TimeSpan patience) = (ChoicesOf(parsed), PatienceOf(parsed));
        ApiReader hive = PagedList.ReaderOf(client);
        await RefuseForeignTargetAsync(client, cancellation);
        if (kubeconfig is null) return await ResumeAsync(client, parsed.GetValue(DryRun), cancellation);

        ClusterContent content = await ReadAsync(kubeconfig, parsed.GetValue(FromContext), hive, cancellation);
        if (choices.SkippedNamespaces.Except(content.Objects.Where(item => item.Type == "Namespace").Select(item => item.Name))
            .FirstOrDefault() is { } unknown)
        {
            throw new UsageException($"--skip-namespace: the old cluster has no namespace \"{unknown}\"");
        }
        TargetFacts target = await TargetFacts.ReadAsync(hive, cancellation);
        ImportPlan plan = ImportRules.Plan(content, target, choices);
        ImportReport.WritePlan(Console.Out, plan);
        if (target.Nodes.Count == 0) Console.WriteLine("Hive has no nodes yet, so no pod starts.");
        foreach (string node in choices.Nodes.Values.Except(target.Nodes.Select(node => node.Name)))
        {
            Console.WriteLine($"--node names {node}, which is no node of Hive yet. Its pods wait until it joins.");
        }
        CopyPlan steps =
            await PlanCheck.PlanAsync(client, plan.Objects, null, new() { Overwrites = parsed.GetValue(Overwrite) }, cancellation);
        // The report has summed up the objects that are only created.
        PlanPreview.Write(Console.Out, steps, step => parsed.GetValue(DryRun)
            || step.Action != CopyAction.Create || step.Grant is not null);
        string objects = ImportReport.Count(plan.Objects.Count, "object");
        if (parsed.GetValue(DryRun))
        {
            Console.WriteLine($"The import has {objects}. Nothing was changed.");
            return 0;
        }
        // A script need not confirm an import that only adds.
        bool asks = !parsed.GetValue(Yes) && (!Console.IsInputRedirected || parsed.GetValue(Overwrite));
        if (asks && !Confirmation.Ask($"Copy {objects} to Hive?", "nothing was copied")) return CommandContext.Misused;
        IReadOnlyList<CopyResult> results;
        using (var progress = new CountProgress("copied", "objects"))
        {
            results = await ObjectCopier.RunAsync(client, steps, new CopyOptions
            {
                Patience = target.Nodes.Count == 0 ? TimeSpan.Zero : patience,
                Progress = progress.Tell,
                Waiting = progress.Say,
            }, cancellation);
        }
        return ImportReport.WriteResults(Console.Out, results) && content.Unread.Count == 0 ? 0 : CommandContext.Failed;
    }

    private static ImportChoices ChoicesOf(ParseResult parsed)
    {
        var nodes = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string pair in parsed.GetValue(Nodes) ?? [])
        {
            if (pair.Split('=') is not [{ Length: > 0 } old, { Length: > 0 } next] || !nodes.TryAdd(old, next))
            {
                throw new UsageException($"--node takes OLD=NEW, once for each old node, and not \"{pair}\"");
            }
        }
        return new ImportChoices
        {
            SkippedNamespaces = parsed.GetValue(Skipped) ?? [],
            Nodes = nodes,
            OldClusterOptions = parsed.GetValue(FromContext) is { } context
                ? ShellCommand.Of($"--kubeconfig {parsed.GetValue(From)} --context {context}")
                : ShellCommand.Of($"--kubeconfig {parsed.GetValue(From)}"),
        };
    }

    private static TimeSpan PatienceOf(ParseResult parsed) =>
        parsed.GetValue(Wait) is null ? new CopyOptions().Patience : DurationText.ReadTimeout(parsed, Wait);

    /// <summary>Without a client profile, a command goes to the cluster of ~/.kube/config, which is usually the old one.</summary>
    private static async Task RefuseForeignTargetAsync(KubernetesClient client, CancellationToken cancellation)
    {
        ApiAnswer version = await client.GetAsync("/version", cancellation);
        if ($"{version.Body?["gitVersion"]}".Contains("+hive", StringComparison.Ordinal)) return;
        const string Advice = "name the Hive cluster with --profile FILE or --kubeconfig FILE";
        throw version.Ok ? new UsageException($"the cluster at {client.Pool.Preferred.Authority} is not Hive; {Advice}")
            : new ReadFailure($"{version.Message}. If that address is the old cluster's, {Advice}");
    }

    private static async Task<ClusterContent> ReadAsync(string kubeconfig, string? context, ApiReader hive, CancellationToken cancellation)
    {
        JsonObject own = await ClusterContent.GetAsync(hive, SystemNamespace, cancellation);
        using OldCluster old = await OldCluster.OpenAsync(kubeconfig, context, cancellation);
        try
        {
            JsonObject theirs = await ClusterContent.GetAsync(old.GetAsync, SystemNamespace, cancellation);
            if (new SavedObject(theirs).Uid == new SavedObject(own).Uid)
            {
                throw new UsageException($"{kubeconfig} names the cluster that would get the objects; --from-kubeconfig takes the old one");
            }
            JsonObject version = await ClusterContent.GetAsync(old.GetAsync, "/version", cancellation);
            Console.WriteLine($"Reading {old.Server} ({version["gitVersion"]}). Nothing is changed there.");
            Console.WriteLine();
            using var progress = new CountProgress("read", "kinds");
            return await ClusterContent.ReadAsync(old.GetAsync, progress.Tell, cancellation);
        }
        catch (ReadFailure failure)
        {
            throw new ReadFailure($"the old cluster at {old.Server}: {failure.Message}");
        }
    }

    private static async Task<int> ResumeAsync(KubernetesClient client, bool isDryRun, CancellationToken cancellation)
    {
        List<SavedObject> all = await ClusterContent.ListAsync(PagedList.ReaderOf(client), KindOf<CronJob>.Definition, cancellation);
        SavedObject[] held = [.. all.Where(item => item.Annotation(WorkloadRules.SuspendedMark) is not null)];
        if (held.Length == 0) Console.WriteLine("No CronJob is suspended by an import.");
        int code = 0;
        foreach (SavedObject item in held)
        {
            ApiAnswer? answer = isDryRun ? null : await ResumeAsync(client, item, cancellation);
            if (answer is { Ok: false }) code = CommandContext.Complain(answer, $"{item}");
            else Console.WriteLine($"{item} {(isDryRun ? "would be resumed" : "resumed")}");
        }
        return code;
    }

    private static async Task<ApiAnswer> ResumeAsync(KubernetesClient client, SavedObject item, CancellationToken cancellation)
    {
        string path = $"/apis/batch/v1/namespaces/{item.Namespace}/cronjobs/{item.Name}", query = "?fieldManager=hive-import";
        // Otherwise it would at once repeat the last run of the old cluster.
        var status = new JsonObject { ["lastScheduleTime"] = $"{Time.From(TimeProvider.System.GetUtcNow())}" };
        ApiAnswer answer = await client.PatchAsync(
            $"{path}/status{query}", new JsonObject { ["status"] = status }, KubernetesClient.MergePatch, cancellation);
        var patch = new JsonObject { ["spec"] = new JsonObject { ["suspend"] = false } };
        patch.Part("metadata").Part("annotations")[WorkloadRules.SuspendedMark] = null;
        return answer.Ok ? await client.PatchAsync(path + query, patch, KubernetesClient.MergePatch, cancellation) : answer;
    }
}
