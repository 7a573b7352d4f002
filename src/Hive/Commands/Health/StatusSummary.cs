using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Features.Queens;
using Hive.Terminal;

namespace Hive.Commands.Health;

/// <summary>The sentences of <c>hive status</c>: the verdict and the history.</summary>
internal static class StatusSummary
{
    /// <summary>Fields of a queen's row.</summary>
    public const string SeesCopy = "seesCopy", KeepsDivergedFiles = "keepsDivergedFiles";
    public const string RefusesPeer = "refusesPeer", SeesRivalHistory = "seesRivalHistory";

    /// <summary>Adds name and lag to each queen, and returns the verdict.</summary>
    /// <param name="members">Empty if no queen has told them. The addresses of the profile then count.</param>
    public static QuorumVerdict Judge(JsonArray queens, IReadOnlyList<EtcdMember> members, bool isStoreFull, bool statesDiffer)
    {
        JsonObject[] rows = [.. queens.OfType<JsonObject>()];
        QueenSighting[] answered = [.. rows.Select(row => SightingOf(row, null))];
        foreach ((JsonObject row, QueenSighting seen) in rows.Zip(answered))
        {
            row["name"] = members.FirstOrDefault(member => Is(row, member))?.Name;
            row["lag"] = seen.LagAmong(answered);
        }
        QueenSighting[] ofMembers = [.. members.Select(member => SightingOf(rows.FirstOrDefault(row => Is(row, member)), member))];
        // A leader that these members do not list is part of no majority, but it must not go unnoticed.
        IEnumerable<QueenSighting> otherLeaders = rows
            .Where(row => Leads(row) && !members.Any(member => Is(row, member)))
            .Select(row => SightingOf(row, null) with { IsLearner = true });
        return QuorumVerdict.Of(members.Count > 0 ? [.. ofMembers, .. otherLeaders] : answered, isStoreFull, statesDiffer);
    }

    /// <summary>Names the way on if the queens have no leader, or several. Returns null otherwise.</summary>
    public static string? Advise(QuorumVerdict verdict, JsonArray queens)
    {
        if (queens.Count(Leads) > 1)
        {
            return "A machine may have been restored from a snapshot. "
                + "Stop all queens, and run `hive recover` on one whose machine was not restored.";
        }
        bool isDown = verdict.Level == QuorumVerdict.Down && queens.Count > 0;
        return isDown ? "If a majority of the queens is gone for good, `hive recover` continues the cluster from one queen." : null;
    }

    public static bool Leads(JsonNode? row) => (string?)row?["state"] == QueenSighting.Leader;

    public static string Size(string bytes) => !long.TryParse(bytes, CultureInfo.InvariantCulture, out long size) ? "" : size switch
    {
        < 1 << 10 => $"{size} B",
        < 1 << 20 => $"{size >> 10} KiB",
        < 1 << 30 => string.Create(CultureInfo.InvariantCulture, $"{size / (double)(1 << 20):0.0} MiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{size / (double)(1 << 30):0.0} GiB"),
    };

    /// <param name="timeline">The answer of <c>/hive/v1/timeline</c>.</param>
    public static string History(ApiAnswer timeline, DateTimeOffset now)
    {
        if (!timeline.Ok) return TerminalText.Line($"history: unknown: {timeline.Message}");
        string note = $"{timeline.Body?["note"]}" is { Length: > 0 } told ? TerminalText.Line($"; {told}") : "";
        string? begin = (string?)(timeline.Body?["oldestTime"] ?? timeline.Body?["exactTime"]);
        if (!DateTimeOffset.TryParse(begin, CultureInfo.InvariantCulture, out DateTimeOffset oldest)) return $"history: none yet{note}";
        TimeSpan span = now - oldest;
        string length = span.TotalDays >= 2 ? $"{span.Days} days" : span.TotalHours >= 2 ? $"{(int)span.TotalHours} hours"
            : $"{Math.Max(0, (int)span.TotalMinutes)} min";
        return $"history: reaches back {length}, to {MomentText.Show(oldest)}{note}";
    }

    private static bool Is(JsonObject row, EtcdMember member) => row["id"] is { } id
        ? $"{id}" == member.Id.ToString(CultureInfo.InvariantCulture)
        : member.ClientUrls.Contains($"{row["address"]}");

    private static QueenSighting SightingOf(JsonObject? row, EtcdMember? member) => new(
        member?.Name ?? "", (string?)row?["state"] ?? QueenSighting.NotAnswering, member?.IsLearner ?? (string?)row?["state"] == "learner",
        long.TryParse((string?)row?["applied"], CultureInfo.InvariantCulture, out long applied) ? applied : null)
    {
        SeesCopy = (bool?)row?[SeesCopy] == true,
        RefusesPeer = (bool?)row?[RefusesPeer] == true,
        SeesRivalHistory = (bool?)row?[SeesRivalHistory] == true,
        KeepsDivergedFiles = (bool?)row?[KeepsDivergedFiles] == true,
    };
}
