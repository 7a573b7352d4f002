using System.Collections.Concurrent;
using Hive.Client.Kubernetes;

namespace Hive.Commands.Images;

/// <summary>Asks all nodes together, and leaves out those that hang. A node hangs if it is much slower than the others.</summary>
internal static class NodePoll
{
    /// <summary>How long the remaining nodes get after a successful answer.</summary>
    public static readonly TimeSpan LongestLag = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan FirstAnswerWithin = TimeSpan.FromMinutes(3);

    public static async Task<IReadOnlyDictionary<string, ApiAnswer>> AskAllAsync(
        IEnumerable<string> nodes, Func<string, CancellationToken, Task<ApiAnswer>> ask, TimeProvider time,
        CancellationToken cancellation)
    {
        var answers = new ConcurrentDictionary<string, ApiAnswer>();
        using var timeout = new CancellationTokenSource(FirstAnswerWithin, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await Task.WhenAll(nodes.Select(AskAsync));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The caller names the nodes without an answer.
        }
        return answers;

        async Task AskAsync(string node)
        {
            answers[node] = await ask(node, stop.Token);
            if (answers[node].Ok) timeout.CancelAfter(LongestLag);
        }
    }
}
