using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;
using Hive.Timeline;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// <c>hive history</c>: shows the timeline of an object, a namespace or the cluster. Works for
/// deleted objects, too.
/// </summary>
internal static class HistoryCommand
{
    /// <summary>The most entries that one request asks for.</summary>
    private const int Page = 500;

    private static readonly Option<string?> Since = new("--since") { Description = $"Begin at this point in time: {MomentText.Forms}" };
    private static readonly Option<string?> Until = new("--until") { Description = "End at this point in time" };
    private static readonly Option<int> Limit = new("--limit")
    {
        Description = "Show at most this many of the newest entries; 0 shows all",
        DefaultValueFactory = _ => 50,
    };

    public static Command Create()
    {
        var what = new Argument<string[]>("what")
        {
            Description = "TYPE NAME or TYPE/NAME; nothing, or namespace/NAME, means everything in the namespace",
            Arity = new ArgumentArity(0, 2),
        };
        var form = new Option<string>("--output", "-o") { Description = "table, wide, json or yaml", DefaultValueFactory = _ => "table" };
        var command = new Command("history", "Show who changed what, and crashes, lost nodes and elections, newest first")
        {
            what,
            CommandContext.Namespace,
            CommandContext.AllNamespaces,
            Since,
            Until,
            Limit,
            form,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context =>
            ShowAsync(context, parsed, parsed.GetValue(what) ?? [], Output.ParseForm(parsed.GetValue(form) ?? "table"), cancellation)));
        return command;
    }

    /// <summary>The objects on the command line, whether they exist or not.</summary>
    public static async Task<IReadOnlyList<ObjectKey>> KeysAsync(
        CommandContext context, ParseResult parsed, string[] words, CancellationToken cancellation) =>
    [
        .. (await GetCommand.TargetsAsync(context, words, cancellation)).Select(target => new ObjectKey(
            target.Resource, target.Resource.Namespaced ? context.NamespaceOf(parsed) : "",
            target.Name ?? throw new UsageException(
                $"the name of the {target.Resource.Singular} is missing: use TYPE NAME, or TYPE/NAME"))),
    ];

    /// <summary>The newest versions of an object, newest first.</summary>
    public static Task<ApiAnswer> ReadAsync(CommandContext context, ObjectKey key, CancellationToken cancellation) =>
        context.Client.GetAsync("/history" + key.Path, cancellation);

    private static async Task<int> ShowAsync(
        CommandContext context, ParseResult parsed, string[] words, OutputForm form, CancellationToken cancellation)
    {
        bool isAll = parsed.GetValue(CommandContext.AllNamespaces);
        if (isAll && (words.Length > 0 || parsed.GetValue(CommandContext.Namespace) is not null))
        {
            throw new UsageException("-A shows the whole cluster; leave it out to name an object or a namespace");
        }
        if (parsed.GetValue(Limit) < 0) throw new UsageException("--limit must be a number of entries, or 0 for all");
        string times = Bound("since", parsed.GetValue(Since)) + Bound("until", parsed.GetValue(Until));
        IReadOnlyList<ObjectKey> keys = words.Length == 0 ? [] : await KeysAsync(context, parsed, words, cancellation);
        if (keys.Count > 1) throw new UsageException("name one object, or none for the whole namespace");
        JsonObject? versions = null;
        if (keys is [var named])
        {
            // This also tells a caller without the right so, where the timeline would only be empty.
            ApiAnswer kept = await ReadAsync(context, named, cancellation);
            if (!kept.Ok || kept.Body is null) return CommandContext.Complain(kept, $"{named}");
            versions = kept.Body;
        }
        ObjectKey? single = keys is [{ Resource: not { Group: "", Plural: "namespaces" } } one] ? one : null;
        string selection = single is { } key
            ? SelectionOf(key)
            : $"namespace={Uri.EscapeDataString(isAll ? "" : keys is [var space] ? space.Name : context.NamespaceOf(parsed))}";
        ApiAnswer answer = await ReadEntriesAsync(context, selection + times, parsed.GetValue(Limit), cancellation);
        // A queen of an earlier release has no timeline.
        if (answer.Code is 403 or 404 && versions is not null && times.Length == 0) return ShowVersions(versions, form);
        if (!answer.Ok || answer.Body is not { } json) return CommandContext.Complain(answer, "the timeline");
        var timeline = TimelinePage.Read(json);
        if (timeline.Note is not null) await Console.Error.WriteLineAsync($"Warning: {timeline.Note}");
        if (form is OutputForm.Json or OutputForm.Yaml)
        {
            foreach ((string field, JsonNode? value) in versions ?? []) json[field] = value?.DeepClone();
            Output.TryWrite(form, json);
            return 0;
        }
        bool isEmpty = timeline.Entries.Count == 0;
        if (isEmpty && single is not null && times.Length == 0 && timeline.Note is not null) return ShowVersions(versions!, form);
        if (!isEmpty) new TimelineTable(single is null, isAll, form == OutputForm.Wide).Print(Console.Out, timeline.Entries);
        Console.WriteLine(timeline.Next is not null
            ? "(there are older entries; --limit 0 shows all)"
            : $"({(isEmpty ? "no entries; " : "")}{Beginning(timeline.OldestRevision, timeline.OldestTime)})");
        return versions is not null && VersionList.Read(versions).Versions.Count == 0 ? CommandContext.Failed : 0;
    }

    /// <summary>The query for the timeline of one object.</summary>
    private static string SelectionOf(ObjectKey key) =>
        $"namespace={Uri.EscapeDataString(key.Namespace)}&group={key.Resource.Group}&resource={key.Resource.Plural}"
        + $"&name={Uri.EscapeDataString(key.Name)}";

    private static string Bound(string name, string? when)
    {
        if (when is null) return "";
        Moment moment = MomentText.Parse(when);
        return string.Create(CultureInfo.InvariantCulture,
            $"&{name}={moment.Revision}{moment.Time?.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffffffZ}");
    }

    /// <summary>Reads pages until the limit is reached, and joins their entries. They stay JSON, for <c>-o json</c>.</summary>
    public static async Task<ApiAnswer> ReadEntriesAsync(CommandContext context, string query, int limit, CancellationToken cancellation)
    {
        JsonArray entries = [];
        for (string cursor = ""; ;)
        {
            int wanted = limit == 0 ? Page : Math.Min(Page, limit - entries.Count);
            ApiAnswer answer = await context.Client.GetAsync($"/hive/v1/timeline?{query}&limit={wanted}&before={cursor}", cancellation);
            if (!answer.Ok || answer.Body is not { } page) return answer;
            foreach (JsonNode? entry in page["entries"] as JsonArray ?? []) entries.Add(entry?.DeepClone());
            cursor = $"{page["next"]}";
            if (cursor.Length > 0 && (limit == 0 || entries.Count < limit)) continue;
            page["entries"] = entries;
            return answer;
        }
    }

    private static string Beginning(long? revision, DateTimeOffset? time) =>
        $"the history begins at revision {revision}{(time is null ? "" : $", {Local(time)}")}";

    private static string Local(DateTimeOffset? time) => time is { } known ? MomentText.Show(known, seconds: true) : "";

    /// <summary>Without a timeline, the store's versions are all that is known.</summary>
    private static int ShowVersions(JsonObject answer, OutputForm form)
    {
        if (Output.TryWrite(form, answer)) return 0;
        var list = VersionList.Read(answer);
        int count = list.Versions.Count;
        if (count > 0)
        {
            Output.Columns(Console.Out, ["REVISION", "TIME", "CHANGE", "BY"],
                [.. list.Versions.Select((version, at) => Row(version, at == count - 1))]);
        }
        Console.WriteLine(list.More ? "(there are older ones)" : $"({Beginning(list.OldestRevision, list.OldestTime)})");
        return count == 0 ? CommandContext.Failed : 0;
    }

    private static string[] Row(ObjectVersion version, bool oldest)
    {
        string change = version.Deleted ? "deleted" : version.Ending ? "ending" : oldest ? "oldest kept" : "changed";
        return [$"{version.Revision}", Local(version.Time), change, version.Manager];
    }
}
