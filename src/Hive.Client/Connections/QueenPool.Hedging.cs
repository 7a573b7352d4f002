namespace Hive.Client.Connections;

// The requests of a profile with ClientProfile.ChecksQueens.
public sealed partial class QueenPool
{
    private const string NoMajority = "the queens have no majority; `hive status` shows which of them work";

    /// <summary>Ends within 10 s, also if the last attempt waits for a connection.</summary>
    private static readonly TimeSpan CheckedTimeout = Timeout - ClientHandlers.ConnectTimeout;

    private QueenChoice? _choice;

    /// <param name="check">See <see cref="QueenChoice"/>.</param>
    internal static QueenPool Of(ClientProfile profile, IEnumerable<string> queens, string check)
    {
        var addresses = new QueenAddresses([.. queens.Select(queen => new Uri(queen))]);
        ClientCredentials credentials = profile.LoadCredentials();
        if (!profile.ChecksQueens) return new QueenPool(addresses, credentials);
        var pool = new QueenPool(addresses, credentials, timeout: CheckedTimeout);
        return addresses.Known.Count > 1 ? pool.CheckedBy(check) : pool;
    }

    internal QueenPool CheckedBy(string check)
    {
        _choice = new QueenChoice(_http, _addresses, check, _clock);
        return this;
    }

    /// <summary>
    /// Begins with a queen that can serve. A write waits for one, because it cannot be repeated after
    /// it was sent. A read does not wait, because some reads need no majority.
    /// </summary>
    private async Task<Attempt<T>> TryCheckedAsync<T>(
        QueenChoice choice, Func<Uri, Task<Attempt<T>>> attempt, bool repeatable, CancellationToken cancellation)
        where T : class, IDisposable
    {
        long start = _clock.GetTimestamp();
        Choice chosen = await ChooseAsync(choice, QueenChoice.Step, cancellation);
        while (!repeatable && chosen.IsRefused)
        {
            if (choice.IsMajorityLost) return new(null, Fate.NotDone, NoMajority);
            await Task.Delay(FirstPause * 2, _clock, cancellation);
            chosen = await ChooseAsync(choice, TimeSpan.Zero, cancellation);
        }
        Task<Attempt<T>> BeginAt(Uri queen) => TryQueensAsync(queen, attempt, repeatable, cancellation, since: start);
        return await (repeatable ? HedgeAsync(choice, BeginAt, cancellation) : BeginAt(Preferred));
    }

    /// <summary>Waits for a read as long as its queen works. If another queen is chosen, that one gets the read too.</summary>
    private async Task<Attempt<T>> HedgeAsync<T>(QueenChoice choice, Func<Uri, Task<Attempt<T>>> begin, CancellationToken cancellation)
        where T : class, IDisposable
    {
        HashSet<Uri> asked = [Preferred];
        List<Task<Attempt<T>>> running = [begin(asked.First())];
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        async Task<Choice> CheckLaterAsync(CancellationToken ended)
        {
            await Task.Delay(QueenChoice.Step, _clock, ended);
            return await ChooseAsync(choice, QueenChoice.Step / 2, ended);
        }
        try
        {
            while (true)
            {
                Task<Choice> check = CheckLaterAsync(ending.Token);
                if (await Task.WhenAny([.. running, (Task)check]) is Task<Attempt<T>> done)
                {
                    running.Remove(done);
                    Attempt<T> result = await done;
                    if (result.Answer is not null) return result;
                    if (running.Count == 0 && !choice.IsMajorityLost) return result;
                }
                else if (await check is { IsConfirmed: true, Queen: { } other } && asked.Add(other)) running.Add(begin(other));
                if (running.Count == 0 || choice.IsMajorityLost) return new(null, Fate.NotDone, NoMajority);
            }
        }
        finally
        {
            await ending.CancelAsync();
            foreach (Task<Attempt<T>> late in running) _ = DiscardAsync(late);
        }
    }

    private async Task<Choice> ChooseAsync(QueenChoice choice, TimeSpan oldest, CancellationToken cancellation)
    {
        Uri before = Preferred;
        Choice chosen = await choice.ChooseAsync(before, oldest).WaitAsync(cancellation);
        Prefer(chosen.Queen ?? before, before);
        return chosen;
    }

    private static async Task DiscardAsync<T>(Task<Attempt<T>> late)
        where T : class, IDisposable
    {
        await ((Task)late).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (late.IsCompletedSuccessfully) (await late).Answer?.Dispose();
    }
}
