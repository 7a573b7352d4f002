using Hive.Features.Queens;

namespace Hive.Commands.Health;

/// <summary>Lets an election end before <c>hive status</c> judges, because requests wait through it too.</summary>
internal static class ElectionWait
{
    /// <summary>The longest election time-out of a queen, with its random part.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Asks the queens again while a majority answers and has no leader, or two. Returns the last answers.</summary>
    public static async Task<QueenRow[]> AskAsync(Func<Task<QueenRow[]>> ask, TimeProvider time, CancellationToken cancellation)
    {
        QueenRow[] queens = await ask();
        // The wait begins here, because a silent queen makes the first question take longer than an election.
        long start = time.GetTimestamp();
        while (MayBeElecting(queens) && time.GetElapsedTime(start) < Longest)
        {
            await Task.Delay(Pause, time, cancellation);
            queens = await ask();
        }
        return queens;
    }

    private static bool MayBeElecting(QueenRow[] queens)
    {
        string[] states = [.. queens.Select(queen => queen.State)];
        int answering = states.Count(state => state != QueenSighting.NotAnswering);
        bool mayBeHandingOver = queens.Count(queen => queen.Leads) > 1;
        return mayBeHandingOver || (answering > states.Length / 2 && states.Contains(QueenSighting.NoLeader));
    }
}
