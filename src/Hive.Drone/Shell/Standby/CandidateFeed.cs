using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>Sends snapshots to the candidate beside the rounds, so that a whole copy delays no transfer to the standby.</summary>
internal sealed class CandidateFeed(StandbyRecord first, IReplicaStore store, ReplicaSite site)
{
    /// <summary>With this wait in each round, the standby does not become late.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(StandbyLimits.LateAfterSeconds / 2);

    private readonly SideTask _transfer = new(site.Clock);

    public ReplicaSender Sender { get; } = new(first, first.Candidate, store, site);

    public bool IsSending => _transfer.IsRunning;

    /// <inheritdoc cref="ReplicaFacts.InUse"/>
    public IEnumerable<SnapshotId> InUse => Sender.InTransfer.Append(Sender.Delivered).OfType<SnapshotId>();

    public bool Serves(StandbyRecord record) => Sender.Serves(record, record.Candidate);

    public Task BeginAsync(ReplicaOrder order, ReplicaReport own) =>
        _transfer.StartAsync(stop => Sender.TryDeliverAsync(order, own, stop));

    /// <summary>Waits for a difference, but not for the first copy. Otherwise a slow candidate would never reach the standby.</summary>
    public Task KeepPaceAsync(CancellationToken cancellation) =>
        Sender.Delivered is null ? Task.CompletedTask : _transfer.WaitAsync(LongestWait, cancellation);

    public Task StopAsync() => _transfer.StopAsync();
}
