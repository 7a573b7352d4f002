using System.Net;

namespace Hive.Client.Connections;

/// <summary>The result of asking the queens which of them can serve now.</summary>
/// <param name="Queen">The best one. Null if none has answered.</param>
/// <param name="IsConfirmed">True if a majority has confirmed its state.</param>
internal readonly record struct Choice(Uri? Queen, bool IsConfirmed)
{
    /// <summary>True if queens have answered, and each has said that it cannot serve.</summary>
    public bool IsRefused => Queen is not null && !IsConfirmed;
}

/// <summary>
/// Finds a queen whose state a majority confirms. The preferred queen has a head start, and is not
/// given up when the others are asked too. So a busy machine causes no failure.
/// </summary>
/// <param name="path">A page that makes a linearizable read, and answers 503 if that fails.</param>
internal sealed class QueenChoice(HttpClient http, QueenAddresses addresses, string path, TimeProvider clock)
{
    /// <summary>The head start of the preferred queen, and the time for which a choice is reused.</summary>
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    /// <summary>Refusals for this long mean that there is no majority. An election takes a fraction of it.</summary>
    private static readonly TimeSpan LongestDoubt = TimeSpan.FromSeconds(7);

    private readonly Lock _gate = new();
    private Task<Choice>? _round;
    private long _ended;
    private long? _doubtSince;

    public bool IsMajorityLost
    {
        get
        {
            lock (_gate) return _doubtSince is { } since && clock.GetElapsedTime(since) >= LongestDoubt;
        }
    }

    /// <summary>Concurrent callers share one round of questions.</summary>
    /// <param name="oldest">An earlier result is reused up to this age.</param>
    public Task<Choice> ChooseAsync(Uri preferred, TimeSpan oldest)
    {
        lock (_gate)
        {
            TimeSpan age = clock.GetElapsedTime(_ended);
            if (_round is not null && (!_round.IsCompleted || age < oldest)) return _round;
            // The cluster may have worked in between.
            if (age > Step * 3) _doubtSince = null;
            return _round = RunRoundAsync(preferred);
        }
    }

    private async Task<Choice> RunRoundAsync(Uri preferred)
    {
        long begun = clock.GetTimestamp();
        using var ending = new CancellationTokenSource();
        Choice choice = await AskAllAsync(preferred, ending);
        await ending.CancelAsync();
        lock (_gate) (_ended, _doubtSince) = (clock.GetTimestamp(), choice.IsRefused ? _doubtSince ?? begun : null);
        return choice;
    }

    private async Task<Choice> AskAllAsync(Uri preferred, CancellationTokenSource ending)
    {
        Task<Choice> first = AskAsync(preferred, ending.Token);
        await Task.WhenAny(first, Task.Delay(Step, clock, ending.Token));
        if (first.IsCompleted && await first is { IsConfirmed: true } prompt) return prompt;
        ending.CancelAfter(Step * 2);
        Task<Choice>[] all = [first, .. addresses.Known.Where(queen => queen != preferred).Select(queen => AskAsync(queen, ending.Token))];
        Choice best = default;
        await foreach (Task<Choice> asked in Task.WhenEach(all))
        {
            Choice answer = await asked;
            if (answer.IsConfirmed) return answer;
            if (best.Queen is not null || !answer.IsRefused) continue;
            best = answer;
            ending.CancelAfter(Step);
        }
        return best;
    }

    private async Task<Choice> AskAsync(Uri queen, CancellationToken cancellation)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(queen, path)) { Version = HttpVersion.Version20 };
            using HttpResponseMessage response = await http.SendAsync(request, cancellation);
            string text = await response.Content.ReadAsStringAsync(cancellation);
            // An earlier release ignores the query, and also fails the page for a nearly full disk.
            bool hasLeader = text.StartsWith("[+]leader ok", StringComparison.Ordinal);
            return new Choice(queen, response.StatusCode != HttpStatusCode.ServiceUnavailable || hasLeader);
        }
        catch (Exception silent) when (silent is HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            // If no queen answers, the request itself reports the reasons.
            return default;
        }
    }
}
