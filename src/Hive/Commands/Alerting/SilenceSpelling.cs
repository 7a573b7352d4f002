using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Diagnoses;
using Hive.Objects;

namespace Hive.Commands.Alerting;

/// <summary>Warns of a name in a silence that nothing has. It is no error, because a silence may come before its object.</summary>
internal sealed class SilenceSpelling(CommandContext context, CancellationToken cancellation)
{
    /// <param name="subject">TYPE/NAME, as the user has typed it.</param>
    public async Task WarnAsync(string? space, string? subject, string? rule)
    {
        if (rule is not null) await WarnAsync("rule", rule, RuleNames.All);
        if (space is not null) await WarnAsync("namespace", space, await ListAsync("/api/v1/namespaces"));
        if (subject?.Split('/') is not [var type, var name] || ClusterSubject.Parse(subject) is not null) return;
        ApiResource resource = await context.ResourceAsync(type, cancellation);
        await WarnAsync(resource.Kind.ToLowerInvariant(), name, await ListAsync(resource.CollectionPath(space)));
    }

    private static async Task WarnAsync(string kind, string name, IReadOnlyList<string>? known)
    {
        if (known is null || known.Contains(name)) return;
        string hint = Spelling.Nearest(name.ToLowerInvariant(), known) is { } nearest ? $" Did you mean {nearest}?" : "";
        await Console.Error.WriteLineAsync(TerminalText.Line($"Warning: there is no {kind} {name}, so this silences nothing now.{hint}"));
    }

    /// <summary>Returns null if the names cannot be read.</summary>
    private async Task<string[]?> ListAsync(string path)
    {
        ApiAnswer answer = await context.Client.GetAsync(path, cancellation);
        return answer.Ok ? [.. (answer.Body?["items"] as JsonArray ?? []).Select(item => $"{item?["metadata"]?["name"]}")] : null;
    }
}
