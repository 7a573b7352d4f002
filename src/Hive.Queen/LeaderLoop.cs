using Hive.Platform.Loops;
using Hive.Store;

namespace Hive.Queen;

/// <summary>The one form of a loop that works only while its queen leads.</summary>
public static class LeaderLoop
{
    /// <param name="lead">Runs once in each term that this queen leads, and is cancelled when the term is lost.
    /// Its writes must carry the term; see <see cref="InTerm"/>.</param>
    public static BackgroundLoop WhileLeading(this IQueen queen, string name, Func<Term, LoopRun, Task> lead) =>
        queen.InEachLeadership(name, (scope, run) => lead(scope.Term, run));

    /// <summary>Like <see cref="WhileLeading"/>, for a loop that also needs the revision at which its term began.</summary>
    public static BackgroundLoop InEachLeadership(this IQueen queen, string name, Func<LeadershipScope, LoopRun, Task> lead) =>
        new(name, async run =>
        {
            while (await WaitAsync(queen, run) is { } scope)
            {
                await run.UntilAsync(async leading =>
                {
                    await lead(scope, leading);
                    await leading.PauseAsync(Timeout.InfiniteTimeSpan);
                }, scope.Lost);
            }
        });

    /// <summary>
    /// Makes the store refuse the command in any other term, with <see cref="StoreError.GuardFailed"/>.
    /// While a member is too old for that guard, the command has only its own conditions.
    /// </summary>
    public static Command InTerm(this IQueen queen, Term term, Command command) =>
        queen.Status.Level < Guard.TermIs.Level
            ? command
            : new GuardedCommand(new Guard.TermIs(term), command) { IsEssential = command.IsEssential };

    /// <summary>Returns null if the queen has stopped.</summary>
    private static async Task<LeadershipScope?> WaitAsync(IQueen queen, LoopRun run)
    {
        Task<LeadershipScope> leading = queen.WaitForLeadershipAsync(run.Cancellation).AsTask();
        if (leading.IsCompletedSuccessfully) return await leading;
        run.ClearFailures();
        try
        {
            return await run.IdleAsync(leading);
        }
        catch (OperationCanceledException) when (leading.IsCanceled && !run.Cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
