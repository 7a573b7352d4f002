using System.Collections.Immutable;

namespace Hive.Queen.Moves;

/// <summary>What an operator reads about copies and moves of members.</summary>
internal static class MoveText
{
    private const string TakeRisk =
        "If that is impossible, stop all queens and run `hive recover` on the one with the most data, which can lose writes";

    public static ImmutableArray<string> Describe(MoveReport report, ImmutableArray<QueenMember> members)
    {
        if (ReferenceEquals(report, MoveReport.None)) return [];
        ImmutableArray<string> copies = [.. report.Copies.Select(copy => Describe(copy, members))];
        return report.Wait is { } wait ? copies.Add(Describe(wait, members)) : copies;
    }

    private static string Describe(CopySighting sighting, ImmutableArray<QueenMember> members) =>
        $"two machines claim to be {NameOf(sighting.Member, members)}: {sighting.Original} and {sighting.Copy}. "
        + $"The one at {sighting.Copy} has no vote. Stop the one that you do not want, and keep its folder until all queens work";

    private static string Describe(MoveWait wait, ImmutableArray<QueenMember> members)
    {
        if (wait.Missing.IsEmpty)
        {
            return $"this queen listens on {wait.Listens}, but the cluster knows it at {wait.Recorded}. If it has moved, it needs "
                + $"a majority of the other queens to run, and no queen at the old address. {TakeRisk}";
        }
        string missing = string.Join(", ", wait.Missing.Select(id => NameOf(id, members)));
        return $"half or more of the queens seem to have new addresses, so all must agree. This queen waits for {missing}. "
            + $"Restart every queen with the same addresses in its cluster file. Host names are resolved only at the start. {TakeRisk}";
    }

    private static string NameOf(MemberId id, ImmutableArray<QueenMember> members) =>
        members.FirstOrDefault(member => member.Id == id && member.Name.Length > 0)?.Name ?? $"member {id}";
}
