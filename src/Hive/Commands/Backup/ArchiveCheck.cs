using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Backups.Archives;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects.Yaml;
using Hive.Store;
using Hive.Terminal;

namespace Hive.Commands.Backup;

/// <summary>
/// Checks a whole archive: every record, and whether each base equals the end of the previous
/// chain.
/// </summary>
internal static class ArchiveCheck
{
    /// <summary>
    /// Prints the revisions that can be restored. Exit code 1 if something is damaged or missing.
    /// </summary>
    public static int Run(ArchiveFolder folder, string form)
    {
        IReadOnlyList<ArchiveChain> chains = folder.Chains;
        if (chains.Count == 0) throw new UsageException($"{folder.Path} is neither a snapshot nor an archive (no chains 000001, ...)");
        if (form is not ("table" or "json" or "yaml")) throw new UsageException($"unknown output format \"{form}\"; use json or yaml");
        List<Span> spans = [];
        StateDigest? expected = null;
        for (int i = 0; i < chains.Count; i++)
        {
            var span = Read(chains[i], i + 1 < chains.Count ? chains[i + 1] : null, expected);
            spans.Add(span);
            expected = span.AtNext;
        }
        if (form == "table") foreach (Span span in spans) Output.Lines(span.Text);
        else Print(spans, form);
        return spans.Exists(s => s.Problem is not null) ? CommandContext.Failed : 0;
    }

    private static Span Read(ArchiveChain chain, ArchiveChain? next, StateDigest? expected)
    {
        var reader = new ChainReader(chain, ConsoleReporter.Instance);
        StateDigest? atNext = null;
        StateDigest? own = null;
        try
        {
            ChainEnd end = reader.Replay(
                _ =>
                {
                    own ??= reader.State.Digest;
                    return true;
                },
                (entry, _) =>
                    atNext = entry.Index.Value == next?.Start.Index && entry.Term.Value == next.Start.Term ? reader.State.Digest : atNext);
            own ??= reader.State.Digest;
            // An incomplete record at the end is normal, because the archiver may be writing or will continue there. Before another
            // chain, it is a loss.
            string? problem = end == ChainEnd.Damaged || (end == ChainEnd.CutOff && next is not null) ? reader.Problem : null;
            if (expected is { } wanted && own.Value != wanted) problem ??= $"{chain.Base} does not match the end of the chain before it";
            bool joins = next is null || atNext is not null;
            return new Span(chain.Name, chain.Start.Revision, chain.Start.Time, reader.State.Revision.Value,
                reader.State.LastStamp.Wall.ToDateTime(), joins, problem, atNext);
        }
        catch (UsageException unreadable)
        {
            return new Span(chain.Name, chain.Start.Revision, chain.Start.Time, chain.Start.Revision, chain.Start.Time, next is null,
                unreadable.Message, null);
        }
    }

    private static void Print(List<Span> spans, string form)
    {
        var told = new JsonObject { ["chains"] = new JsonArray([.. spans.Select(s => s.ToJson())]) };
        if (form == "json") Output.Lines(Output.Json(told));
        else Console.Write(YamlWriter.Write(told));
    }

    /// <summary>The revisions that one chain can restore.</summary>
    /// <param name="Joins">True if the next chain continues without a gap.</param>
    private sealed record Span(
        string Name, long From, DateTime FromTime, long To, DateTime ToTime, bool Joins, string? Problem, StateDigest? AtNext)
    {
        public string Text => string.Create(
            CultureInfo.InvariantCulture,
            $"{Name}: revisions {From} ({Time(FromTime)}) to {To} ({Time(ToTime)}){(Joins ? "" : "; what came then is missing")}{(Problem is null ? "" : $"\n  damaged: {Problem}")}");

        public JsonObject ToJson() => new()
        {
            ["name"] = Name,
            ["fromRevision"] = From,
            ["fromTime"] = Time(FromTime),
            ["toRevision"] = To,
            ["toTime"] = Time(ToTime),
            ["joinsNext"] = Joins,
            ["problem"] = Problem,
        };

        private static string Time(DateTime time) =>
            time.Ticks == 0 ? "no time known" : time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
    }
}
