using System.Globalization;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Features.Queens;
using Hive.Terminal;
using Hive.Timeline;

namespace Hive.Commands.Health;

/// <summary>The sentences of <c>hive status</c>: the verdict and the history.</summary>
internal static class StatusSummary
{
    public static QueenRow[] WithNamesAndLags(QueenRow[] queens, IReadOnlyList<EtcdMember> members)
    {
        QueenSighting[] answered = [.. queens.Select(row => SightingOf(row, null))];
        return [.. queens.Zip(answered, (row, seen) => row with
        {
            Name = members.FirstOrDefault(member => Is(row, member))?.Name,
            Lag = seen.LagAmong(answered),
        })];
    }

    /// <param name="members">Empty if no queen has told them. The addresses of the profile then count.</param>
    public static QuorumVerdict Judge(QueenRow[] queens, IReadOnlyList<EtcdMember> members, bool isStoreFull)
    {
        bool statesDiffer = queens.Any(row => row.Report.Digest is { Differs: true });
        if (members.Count == 0) return QuorumVerdict.Of([.. queens.Select(row => SightingOf(row, null))], isStoreFull, statesDiffer);
        IEnumerable<QueenSighting> ofMembers = members.Select(member => SightingOf(queens.FirstOrDefault(row => Is(row, member)), member));
        // A leader that these members do not list is part of no majority, but it must not go unnoticed.
        IEnumerable<QueenSighting> otherLeaders = queens
            .Where(row => row.Leads && !members.Any(member => Is(row, member)))
            .Select(row => SightingOf(row, null) with { IsLearner = true });
        return QuorumVerdict.Of([.. ofMembers, .. otherLeaders], isStoreFull, statesDiffer);
    }

    /// <summary>Names the way on if the queens have no leader, or several. Returns null otherwise.</summary>
    public static string? Advise(QuorumVerdict verdict, QueenRow[] queens)
    {
        if (queens.Count(queen => queen.Leads) > 1)
        {
            return "A machine may have been restored from a snapshot. "
                + "Stop all queens, and run `hive recover` on one whose machine was not restored.";
        }
        bool isDown = verdict.Level == QuorumVerdict.Down && queens.Length > 0;
        return isDown ? "If a majority of the queens is gone for good, `hive recover` continues the cluster from one queen." : null;
    }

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
        var page = TimelinePage.Read(timeline.Body);
        string note = page.Note is { Length: > 0 } told ? TerminalText.Line($"; {told}") : "";
        if ((page.OldestTime ?? page.ExactTime) is not { } oldest) return $"history: none yet{note}";
        TimeSpan span = now - oldest;
        string length = span.TotalDays >= 2 ? $"{span.Days} days" : span.TotalHours >= 2 ? $"{(int)span.TotalHours} hours"
            : $"{Math.Max(0, (int)span.TotalMinutes)} min";
        return $"history: reaches back {length}, to {MomentText.Show(oldest)}{note}";
    }

    private static bool Is(QueenRow row, EtcdMember member) =>
        row.Status is null ? member.ClientUrls.Contains(row.Address) : row.HasId(member.Id);

    private static QueenSighting SightingOf(QueenRow? row, EtcdMember? member)
    {
        MemberReport report = row?.Report ?? MemberReport.Empty;
        bool isLearner = member?.IsLearner ?? row?.State == "learner";
        return new(member?.Name ?? "", row?.State ?? QueenSighting.NotAnswering, isLearner, row?.Applied)
        {
            SeesCopy = report.SeesCopy,
            RefusesPeer = report.RefusesPeer,
            SeesRivalHistory = report.SeesRivalHistory,
            KeepsDivergedFiles = report.KeepsDivergedFiles,
        };
    }
}
