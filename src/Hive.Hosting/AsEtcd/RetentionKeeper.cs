using Hive.Queen;
using Hive.Store;

namespace Hive.Hosting.AsEtcd;

/// <summary>In etcd, the leader compacts by its own flags. In Hive, the bounds are replicated, so each new leader sets its own.</summary>
internal static class RetentionKeeper
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>Runs until cancelled.</summary>
    public static async Task RunAsync(IQueen queen, Retention wanted, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                LeadershipScope scope = await queen.WaitForLeadershipAsync(cancellation);
                bool isSet = queen.Store.Snapshot().Retention == wanted
                    || (await queen.ProposeAsync(new SetRetentionCommand(wanted), cancellation)).Applied is { Error: StoreError.None };
                using var ended = CancellationTokenSource.CreateLinkedTokenSource(scope.Lost, cancellation);
                if (isSet) await Task.Delay(Timeout.InfiniteTimeSpan, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Task.Delay(RetryAfter, TimeProvider.System, cancellation);
            }
        }
        catch (OperationCanceledException)
        {
            // The member stops.
        }
    }
}
