using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Diagnoses;
using Hive.Features.Plans;
using Hive.Terminal;
using Hive.Transfer.Verdicts;

namespace Hive.Commands;

/// <summary><c>hive why</c>: says what is wrong with an object, a namespace or the cluster, or with a connection.</summary>
internal static class WhyCommand
{
    public static Command Create()
    {
        var what = new Argument<string[]>("what")
        {
            Description = "TYPE/NAME, TYPE NAME, or the name of a pod. Without it, all that you may read, or the namespace of -n",
            Arity = new ArgumentArity(0, 2),
        };
        var to = new Option<string?>("--to") { Description = "Ask whether the pod reaches service/NAME[.NAMESPACE][:PORT]" };
        var form = new Option<string>("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };
        var command = new Command("why", "Say what is wrong, since which change, and how to undo it")
        {
            what,
            to,
            CommandContext.Namespace,
            CommandContext.AllNamespaces,
            form,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            OutputForm output = Output.ParseForm(parsed.GetValue(form) ?? "table");
            string[] words = parsed.GetValue(what) ?? [];
            string space = context.NamespaceOf(parsed);
            string? pod = PodIn(words);
            bool isAll = parsed.GetValue(CommandContext.AllNamespaces);
            if (isAll && words.Length > 0) throw new UsageException("-A takes no object; name the object's namespace with -n");
            string within = isAll ? "" : parsed.GetValue(CommandContext.Namespace) ?? "";
            string question = parsed.GetValue(to) is { } target ? ConnectionQuestion(space, pod, target)
                : pod is not null ? RolloutReader.QuestionAbout(space, "", "pods", pod)
                : words.Length == 0 ? $"/hive/v1/why?namespace={Uri.EscapeDataString(within)}"
                : await ObjectQuestionAsync(context, space, words, cancellation);
            string title = pod is not null ? $"pod/{pod}" : string.Join('/', words);
            ApiAnswer answer = await context.Client.GetAsync(question, cancellation);
            if (pod is not null && parsed.GetValue(to) is null)
            {
                return await TellOfPodAsync(context, space, pod, answer, output, cancellation);
            }
            if (!answer.Ok || answer.Body is null) return CommandContext.Complain(answer, title);
            if (Output.TryWrite(output, answer.Body)) return 0;
            DiagnosisText.PrintReport(Report.Read(answer.Body), parsed.GetValue(to) is { } service ? $"{title} to {service}" : title);
            return 0;
        }));
        return command;
    }

    /// <summary>Null unless the words name a pod. That is decided without asking the server for its types.</summary>
    private static string? PodIn(string[] words) => (words is [var one] ? one.Split('/') : words) switch
    {
        [{ Length: > 0 } name] => name,
        ["pod" or "pods" or "po", { Length: > 0 } name] => name,
        _ => null,
    };

    private static async Task<string> ObjectQuestionAsync(CommandContext context, string space, string[] words,
        CancellationToken cancellation)
    {
        if ((words is [var one] ? one.Split('/') : words) is not [var type, { Length: > 0 } name] || $"{type}{name}".Contains('/'))
        {
            throw new UsageException("name one object, as TYPE/NAME or TYPE NAME");
        }
        if (ClusterSubject.Parse($"{type}/{name}") is { } subject)
        {
            // A custom resource may also be called "cluster" or "receiver".
            (ResourceCatalog? catalog, _) = await ResourceCatalog.LearnAsync(context.Client, cancellation);
            if (catalog?.Find(type) is null) return $"/hive/v1/why?subject={Uri.EscapeDataString($"{subject}")}";
        }
        ApiResource resource = await context.ResourceAsync(type, cancellation);
        return RolloutReader.QuestionAbout(resource.Namespaced ? space : "", resource.Group, resource.Plural, name);
    }

    private static string ConnectionQuestion(string space, string? pod, string target)
    {
        if (pod is null) throw new UsageException("--to needs the pod that calls, as in: hive why pod/front --to service/api");
        if (target.Split('/') is not ["service" or "services" or "svc", var address] || address.Split(':') is not { Length: <= 2 } parts)
        {
            throw new UsageException($"--to takes service/NAME[.NAMESPACE][:PORT], not \"{target}\"");
        }
        string[] host = parts[0].Split('.');
        string service = $"{(host.Length > 1 ? host[1] : space)}/{host[0]}{(parts.Length > 1 ? $":{parts[1]}" : "")}";
        return $"/hive/v1/why/connection?from={Uri.EscapeDataString($"{space}/{pod}")}&to={Uri.EscapeDataString(service)}";
    }

    /// <summary>Adds the scheduler's verdicts, for those who may read them.</summary>
    private static async Task<int> TellOfPodAsync(
        CommandContext context, string space, string pod, ApiAnswer answer, OutputForm output, CancellationToken cancellation)
    {
        JsonObject? told = answer.Ok ? answer.Body : null, placement = null;
        Report? report = told is null ? null : Report.Read(told);
        // A queen of an earlier release has only the scheduler's verdicts, and a role may grant only them.
        if (report is null ? answer.Code is 403 or 404 : report.HasMajority != false)
        {
            ApiAnswer placed = await context.Client.GetAsync($"/why/{Uri.EscapeDataString(space)}/{Uri.EscapeDataString(pod)}",
                cancellation);
            if (placed.Ok) placement = placed.Body;
            else if (report is not null && placed.Code != 403) CommandContext.Complain(placed, "the scheduler's verdicts");
        }
        if (report is null && placement is null) return CommandContext.Complain(answer, $"pod/{pod}");
        var both = new JsonObject((placement ?? []).Concat(told ?? [])
            .Select(field => KeyValuePair.Create(field.Key, field.Value?.DeepClone())));
        if (Output.TryWrite(output, both)) return 0;
        bool isTroubled = report is { Diagnoses.Count: > 0 };
        if (placement is null || isTroubled) DiagnosisText.PrintReport(report!, $"pod/{pod}");
        if (placement is null) return 0;
        if (isTroubled) Console.WriteLine();
        PlacementText.Print(pod, PlacementAnswer.Read(placement), isTroubled);
        return 0;
    }
}
