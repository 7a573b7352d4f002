namespace Hive.EndToEnd.Suites;

/// <param name="Logs">The folder for the logs of this cluster.</param>
internal sealed record BedContext(SuiteCall Call, string Logs, Action<string> Say, CancellationToken Cancellation);

/// <summary>A failure of one move that leaves the cluster usable, such as an outage that was too long.</summary>
internal sealed record Shortfall(Move Move, string Text);

/// <summary>One cluster of a suite, with its application and its judge. It is disposed even if it has not started.</summary>
internal abstract class TestBed : IAsyncDisposable
{
    public abstract Task StartAsync();

    /// <summary>Plays the round and judges the cluster. Throws at a broken promise that makes the cluster unusable.</summary>
    public abstract Task<Shortfall[]> PlayAsync(Round round);

    /// <summary>Makes the checks that follow the last round.</summary>
    public virtual Task FinishAsync() => Task.CompletedTask;

    /// <summary>Fails if a node holds something for a pod that has finished or is gone. It follows the last round.</summary>
    public abstract Task TakeCensusAsync();

    /// <summary>Shows the cluster's state after a round has failed.</summary>
    public virtual Task DescribeAsync() => Task.CompletedTask;

    public abstract ValueTask DisposeAsync();
}
