namespace Hive.Client.Connections;

// Requests that the caller repeats regularly, such as the renewals of a session.
public sealed partial class QueenPool
{
    private int _refusals;

    /// <summary>Asks each queen at most once, because the next renewal follows within a second.</summary>
    internal async Task<PoolResult> RenewAsync(Func<Uri, HttpRequestMessage> make, TimeSpan headStart, CancellationToken cancellation) =>
        ResultOf(await AskEachAsync(make, headStart, cancellation));

    /// <summary>Asks the queens again and again, until one answers or the time-out ends.</summary>
    private async Task<Attempt<HttpResponseMessage>> RepeatAsync(
        Func<Uri, HttpRequestMessage> make, TimeSpan headStart, CancellationToken cancellation)
    {
        long start = _clock.GetTimestamp();
        while (true)
        {
            Attempt<HttpResponseMessage> last = await AskEachAsync(make, headStart, cancellation);
            if (last.Answer is not null || last.IsRefusal || _clock.GetElapsedTime(start) >= _timeout) return last;
            await Task.Delay(LongestPause, _clock, cancellation);
        }
    }

    /// <summary>
    /// Asks one queen after the other, and returns the first answer. The next queen is asked when the last
    /// one has failed or has had its head start. Earlier requests go on, because a late answer counts.
    /// </summary>
    private async Task<Attempt<HttpResponseMessage>> AskEachAsync(
        Func<Uri, HttpRequestMessage> make, TimeSpan headStart, CancellationToken cancellation)
    {
        Uri home = Preferred;
        // Only a request that does not wait long for a queen finds out whether the first one has returned.
        Uri next = IsReturnDue() ? _first : home;
        int queens = _addresses.Known.Count;
        List<Question> asked = [], open = [];
        var problems = new SortedSet<string>(StringComparer.Ordinal);
        Fate fate = Fate.NotDone;
        try
        {
            while (asked.Count < queens || open.Count > 0)
            {
                if (asked.Count < queens)
                {
                    asked.Add(new Question(next, _clock.GetTimestamp(), AttemptAsync(next, make, headStart + _timeout, cancellation)));
                    open.Add(asked[^1]);
                    next = _addresses.After(next);
                }
                Question? done = await FirstAsync(open, asked.Count < queens ? headStart : System.Threading.Timeout.InfiniteTimeSpan);
                if (done is null) continue;
                open.Remove(done);
                Attempt<HttpResponseMessage> result = await done.Result;
                if (result.Answer is not null)
                {
                    _ = SettleAsync(done, home, open.Find(one => one.Queen == home), headStart);
                    return result;
                }
                // A refusal often ends within a second. If all drones moved meanwhile, that would add to the queens' load.
                if (result.IsRefusal && asked.Count == 1 && Interlocked.Increment(ref _refusals) == 1) return result;
                problems.Add($"{done.Queen.Authority}: {result.Problem}");
                if (result.Fate == Fate.Unknown) fate = Fate.Unknown;
                if (done.Queen != home || result is not { Fate: Fate.NotDone, IsRefusal: false }) continue;
                // The caller's next request must not begin at the unreachable queen again.
                Leave(home);
                home = _addresses.After(home);
            }
            return new(null, fate, string.Join("; ", problems));
        }
        finally
        {
            foreach (Question late in open) _ = DiscardAsync(late.Result);
        }
    }

    /// <summary>
    /// Moves the session to the queen that has answered, unless its present queen answers soon too. A move ends
    /// all watches, and after a common delay it is chance which queen answers first.
    /// </summary>
    /// <param name="atHome">The request to the present queen, if it is still open.</param>
    private async Task SettleAsync(Question answered, Uri home, Question? atHome, TimeSpan headStart)
    {
        Volatile.Write(ref _refusals, 0);
        if (atHome is not null)
        {
            TimeSpan grace = _clock.GetElapsedTime(answered.AskedAt) + (headStart / 3);
            await FirstAsync([atHome], grace);
            if (atHome.Result.IsCompletedSuccessfully && (await atHome.Result).Answer is not null) return;
        }
        Prefer(answered.Queen, home);
        if (answered.Queen == Preferred) _session.RenewedAt(answered.Queen);
    }

    /// <summary>Waits for the first request that ends. Returns null if none ends in time.</summary>
    private async Task<Question?> FirstAsync(List<Question> open, TimeSpan limit)
    {
        Task any = Task.WhenAny(open.Select(one => one.Result));
        await any.WaitAsync(limit, _clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return open.Find(one => one.Result.IsCompleted);
    }

    private sealed record Question(Uri Queen, long AskedAt, Task<Attempt<HttpResponseMessage>> Result);
}
