using Hive.Objects;
using Hive.Operations;

namespace Hive.Transfer.Operations;

/// <summary>
/// Ends each call of a drone whose node falls silent. Such a drone may keep its connection open for ever.
/// No fixed timeout would do, because a copy may take hours.
/// </summary>
/// <param name="isSilent">Null lets the site tell the state of a node.</param>
internal sealed class WatchedSite(IOperationSite site, Func<string, bool>? isSilent, TimeProvider time) : IOperationSite
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    public async Task<object> AnswerAsync(Question question, CancellationToken cancellation)
    {
        object? answer = null;
        await WatchAsync(question.Nodes, async stop => answer = await site.AnswerAsync(question, stop), cancellation);
        return answer!;
    }

    public Task RunAsync(Step step, IReporter reporter, CancellationToken cancellation) =>
        WatchAsync(step.Nodes, stop => site.RunAsync(step, reporter, stop), cancellation);

    public void Dispose()
    {
        // The caller owns the other site.
    }

    private async Task WatchAsync(string[] nodes, Func<CancellationToken, Task> call, CancellationToken cancellation)
    {
        using var interruption = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task work = call(interruption.Token);
        string? silent = null;
        while (nodes.Length > 0 && silent is null && !await EndsSoonAsync(work))
        {
            silent = await FindSilentAsync(nodes);
        }
        if (silent is not null) interruption.Cancel();
        try
        {
            await work;
        }
        catch (Exception ended) when (silent is not null && ended is (OperationCanceledException or OperationRefusal))
        {
            cancellation.ThrowIfCancellationRequested();
            throw new OperationRefusal($"{silent} is silent") { Code = OperationRefusal.Unavailable };
        }
    }

    private async Task<bool> EndsSoonAsync(Task work) => await Task.WhenAny(work, Task.Delay(Period, time, CancellationToken.None)) == work;

    /// <summary>Returns null if all nodes have a session, or if that is not known now.</summary>
    private async Task<string?> FindSilentAsync(string[] nodes)
    {
        if (isSilent is not null) return nodes.FirstOrDefault(isSilent);
        foreach (string name in nodes)
        {
            try
            {
                object node = await site.AnswerAsync(new Question.OneObject(KindOf<Node>.Definition, "", name), CancellationToken.None);
                if (NodeReadiness.IsSilent((Node)node)) return name;
            }
            catch (OperationRefusal refusal)
            {
                if (refusal.Code == OperationRefusal.NotFound) return name;
            }
        }
        return null;
    }
}
