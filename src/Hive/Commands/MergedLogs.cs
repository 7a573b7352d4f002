using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects.Contracts;
using Hive.Terminal;
using Hive.Transfer.Reading;

namespace Hive.Commands;

/// <summary>Prints the lines of present and former pods, sorted by time.</summary>
/// <param name="filters">Parameters of the request, such as <c>tailLines=5</c>.</param>
internal sealed class MergedLogs(CommandContext context, string space, IReadOnlyList<string> filters, bool showsTimes)
{
    /// <summary>Converts the value of <c>--since</c> to a parameter.</summary>
    public static string SinceFilter(string when)
    {
        DateTimeOffset time = MomentText.Parse(when).Time ?? throw new UsageException("--since takes a time such as 10m, and no revision");
        return string.Create(CultureInfo.InvariantCulture, $"sinceTime={time.UtcDateTime:yyyy-MM-ddTHH:mm:ssZ}");
    }

    /// <param name="word">POD or TYPE/NAME.</param>
    public async Task<int> PrintAsync(string word, CancellationToken cancellation)
    {
        (string pod, string selector) = await ChooseAsync(word, cancellation);
        ApiAnswer answer = await ReadAsync(pod, selector, cancellation);
        if (answer is { Code: 404 } or { Ok: true, Body: null }) throw new RefusalException("--since needs queens of version 0.3.0");
        var merged = MergedLogAnswer.Read(RefusalException.Demand(answer));
        bool hasLines = Print(merged);
        bool isComplete = merged.Notes.Count == 0;
        if (!hasLines && isComplete) await Console.Error.WriteLineAsync($"No node has lines of {word} from that time.");
        return 0;
    }

    /// <summary>Prints what the nodes have kept of a pod that is gone. Returns false if there is nothing.</summary>
    public async Task<bool> TryPrintFormerAsync(string pod, CancellationToken cancellation) =>
        await ReadAsync(pod, "", cancellation) is { Ok: true, Body: { } merged } && Print(MergedLogAnswer.Read(merged));

    private Task<ApiAnswer> ReadAsync(string pod, string selector, CancellationToken cancellation)
    {
        string path = $"/api/v1/namespaces/{Uri.EscapeDataString(space)}/pods/{Uri.EscapeDataString(pod)}/log";
        string[] query = ["merged=true", $"labelSelector={Uri.EscapeDataString(selector)}", .. filters];
        return context.Client.GetAsync($"{path}?{string.Join('&', query)}", cancellation);
    }

    private async Task<(string Pod, string Selector)> ChooseAsync(string word, CancellationToken cancellation)
    {
        if (word.Split('/', 2) is not [var type, var name]) return (word, "");
        ApiResource resource = await context.ResourceAsync(type, cancellation);
        if (resource.Plural == "pods") return (name, "");
        JsonNode? spec = RefusalException.Demand(await context.Client.GetAsync(resource.ObjectPath(space, name), cancellation))["spec"];
        JsonNode? written = spec?["selector"] ?? spec?["jobTemplate"]?["spec"]?["template"]?["metadata"]?["labels"];
        return PodSelector.ToQuery(written) is { } selector
            ? (LogWindow.AllPods, selector)
            : throw new UsageException($"{word} has no selector or labels for pods. The name - means all pods of the namespace");
    }

    private bool Print(MergedLogAnswer merged)
    {
        bool hasSeveralContainers = merged.Lines.DistinctBy(line => line.Container).Count() > 1;
        // As with the log of one pod, the colours of a program pass.
        using (var output = new StreamWriter(Console.OpenStandardOutput()))
        {
            foreach (PodLogLine line in merged.Lines)
            {
                string origin = hasSeveralContainers ? $"{line.Pod}/{line.Container}" : line.Pod;
                string time = showsTimes ? $"{TimeOf(line)} " : "";
                output.WriteLine($"{time}{origin} | {line.Text}");
            }
        }
        foreach (string note in merged.Notes) Console.Error.WriteLine($"Warning: {note}");
        return merged.Lines.Count > 0;
    }

    private static string TimeOf(PodLogLine line) =>
        line.Time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFFZ", CultureInfo.InvariantCulture);
}
