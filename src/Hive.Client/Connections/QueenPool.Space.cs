using System.Net;

namespace Hive.Client.Connections;

// A queen with a nearly full disk refuses writes that the others would accept.
public sealed partial class QueenPool
{
    /// <summary>Both APIs refuse with these words, and the write then had no effect.</summary>
    private const string NoSpace = "database space exceeded";

    private static async ValueTask<bool> LacksSpaceAsync(Attempt<HttpResponseMessage> attempt, CancellationToken cancellation)
    {
        if (attempt.Answer is not { StatusCode: HttpStatusCode.InsufficientStorage or HttpStatusCode.TooManyRequests } answer) return false;
        try
        {
            return (await answer.Content.ReadAsStringAsync(cancellation)).Contains(NoSpace, StringComparison.Ordinal);
        }
        catch (HttpRequestException)
        {
            // The caller still gets the status.
            answer.Content = new StringContent("");
            return false;
        }
    }

    /// <summary>Asks each other queen once. Returns the first refusal if none of them takes the request.</summary>
    private async Task<Attempt<HttpResponseMessage>> FindSpaceAsync(
        Attempt<HttpResponseMessage> refusal, Func<Uri, Task<Attempt<HttpResponseMessage>>> attempt, CancellationToken cancellation)
    {
        Uri full = Preferred;
        foreach (Uri queen in _addresses.Known.Where(other => other != full))
        {
            Attempt<HttpResponseMessage> one = await attempt(queen);
            if (one.Fate == Fate.NotDone || await LacksSpaceAsync(one, cancellation))
            {
                one.Answer?.Dispose();
                continue;
            }
            refusal.Answer?.Dispose();
            if (one.Answer is not null) Prefer(queen, full);
            return one;
        }
        return refusal;
    }
}
