using Hive.Api.Protocol;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Storage;

/// <summary>
/// Gives events a lifetime of one hour, with leases that are never renewed. Events that one queen
/// writes close together share a lease, so that deleting them needs only a few log entries.
/// </summary>
public sealed class EventLeases(StoreClient store, TimeProvider time)
{
    private static readonly TimeSpan Lives = TimeSpan.FromHours(1);
    private static readonly TimeSpan SharedFor = TimeSpan.FromMinutes(5);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private LeaseId _lease;
    private DateTimeOffset _until;

    /// <summary>
    /// The lease for an object. None for all kinds except Event, and if no lease can be granted: it
    /// is better to keep an event too long than to lose it.
    /// </summary>
    public async ValueTask<LeaseId> ForAsync(KindDefinition kind, CancellationToken cancellation)
    {
        if (kind.Kind != "Event") return LeaseId.None;
        await _gate.WaitAsync(cancellation);
        try
        {
            DateTimeOffset now = time.GetUtcNow();
            // If the clock went back, the lease may end long before that time comes.
            if (now < _until && _until - now <= SharedFor) return _lease;
            LeaseId lease = store.Identifiers.Lease();
            Outcome<ApplyResult> granted = await store.GrantAsync(
                new LeaseGrantCommand(lease, (long)(Lives + SharedFor).TotalSeconds), cancellation);
            if (!granted.TryGet(out _, out _)) return LeaseId.None;
            (_lease, _until) = (lease, now + SharedFor);
            return lease;
        }
        finally
        {
            _gate.Release();
        }
    }
}
