using System.Text.Json.Nodes;
using Hive.Diagnoses;

namespace Hive.Features.Queens;

/// <summary>How one member has answered the question for its status.</summary>
/// <param name="State">One of the constants of this type, or <c>learner</c> or <c>rebuilding</c>.</param>
/// <param name="Applied">The last log entry that it has applied. Null if it does not answer.</param>
public sealed record QueenSighting(string Name, string State, bool IsLearner = false, long? Applied = null)
{
    public const string Leader = "leader", Follower = "follower", NoLeader = QueenFacts.NoLeader, NotAnswering = QueenFacts.NotAnswering;
    public const string Stalled = QueenFacts.Stalled;

    /// <summary>The errors of its status.</summary>
    public IReadOnlyList<string> Errors { get; init; } = [];

    /// <inheritdoc cref="MemberReport.SeesCopy"/>
    public bool SeesCopy { get; init; }

    /// <inheritdoc cref="MemberReport.KeepsDivergedFiles"/>
    public bool KeepsDivergedFiles { get; init; }

    /// <inheritdoc cref="MemberReport.RefusesPeer"/>
    public bool RefusesPeer { get; init; }

    /// <inheritdoc cref="MemberReport.SeesRivalHistory"/>
    public bool SeesRivalHistory { get; init; }

    /// <summary>The state of a member that has answered.</summary>
    public static string StateOf(bool hasLeader, bool leads, bool isLearner, MemberReport report)
    {
        if (report.IsRebuilding && !isLearner) return QueenFacts.Rebuilding;
        if (report.IsStalled) return Stalled;
        return !hasLeader ? NoLeader : leads ? Leader : isLearner ? "learner" : Follower;
    }

    public bool Works => State is Leader or Follower;

    public bool Answers => State != NotAnswering;

    /// <summary>The number of log entries that it is behind the most advanced member. Null if it does not answer.</summary>
    public long? LagAmong(IEnumerable<QueenSighting> all) => all.Max(member => member.Applied) - Applied;
}

/// <summary>
/// Says whether the queens have a majority, and how many more may fail. The dashboard and
/// <c>hive status</c> both show it. Its text names no member, because every user may read it.
/// </summary>
/// <param name="Level">One of the constants of this type.</param>
public sealed record QuorumVerdict(string Level, string Text)
{
    public const string Healthy = "healthy", Degraded = "degraded", Failing = "failing", Down = "down";

    public static QuorumVerdict Of(IReadOnlyList<QueenSighting> members, bool isStoreFull = false, bool statesDiffer = false)
    {
        QueenSighting[] voters = [.. members.Where(member => !member.IsLearner)];
        int all = voters.Length, working = voters.Count(voter => voter.Works), answering = voters.Count(voter => voter.Answers);
        int needed = all / 2 + 1, spare = working - needed;
        if (all == 0) return new(Down, "No queen is known.");
        if (spare < 0 && answering >= needed && voters.Any(voter => voter.State == QueenSighting.Stalled))
        {
            return new(Down, $"No majority: {Count(working, all, "advance")}, and it takes {needed}. Nothing can be changed.");
        }
        if (spare < 0)
        {
            return new(Down, answering >= needed
                ? $"No leader: {Count(answering, all, "answer")}, but no majority has elected one. Nothing can be changed."
                : $"No majority: {Count(answering, all, "answer")}, and it takes {needed}. Nothing can be changed.");
        }
        string text = (working == all, spare) switch
        {
            (true, 0) when all == 1 => "The only queen works: its failure stops the cluster.",
            (true, 0) => "Both queens work: one failure stops the cluster.",
            (true, _) => $"All {all} queens work: {spare} may fail.",
            (false, 0) => $"{Count(working, all, "work")}: one more failure stops the cluster.",
            (false, _) => $"{Count(working, all, "work")}: {spare} more may fail.",
        };
        int leaders = members.Count(member => member.State == QueenSighting.Leader);
        if (leaders > 1) return new(Failing, $"{leaders} queens lead, and each acknowledges writes that the others lack.");
        if (members.Any(member => member.SeesRivalHistory)) return new(Failing, "The queens have different histories.");
        if (statesDiffer) return new(Failing, $"The states of the queens differ. {text}");
        if (isStoreFull) return new(Failing, $"The store is full and refuses writes that need more space. {text}");
        if (members.Any(member => member.KeepsDivergedFiles)) return new(Degraded, $"{text} Acknowledged writes may be lost.");
        if (members.Any(member => member.SeesCopy)) return new(Degraded, $"{text} Two machines claim to be the same queen.");
        if (members.Any(member => member.RefusesPeer)) return new(Degraded, $"{text} A former queen has called, and is refused.");
        if (working < all) return new(Degraded, text);
        return members.All(member => member.Answers) ? new(Healthy, text) : new(Degraded, $"{text} A joining queen does not answer.");
    }

    public JsonObject ToJson() => new() { ["level"] = Level, ["text"] = Text };

    private static string Count(int some, int all, string verb) =>
        $"{some} of {all} {(all == 1 ? "queen" : "queens")} {verb}{(some == 1 || all == 1 ? "s" : "")}";
}
