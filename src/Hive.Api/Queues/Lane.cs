using System.Threading.RateLimiting;

namespace Hive.Api.Queues;

/// <summary>
/// Lets work of a bounded total weight run at a time. A request first waits within its tenant's share,
/// and only then in the common queue. So a tenant has at most its share ahead of another one.
/// Work that weighs more than the lane runs alone. <c>FairShares</c> bounds the queues.
/// </summary>
internal sealed class Lane(int capacity, int share)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (ConcurrencyLimiter Share, int Requests)> _tenants = new(StringComparer.Ordinal);
    private readonly ConcurrencyLimiter _all = Limiter(capacity);

    public async ValueTask<Turn> TakeAsync(string tenant, long weight, CancellationToken cancellation)
    {
        ConcurrencyLimiter own = Enter(tenant);
        var turn = new Turn(() => Leave(tenant));
        try
        {
            turn.OfTenant = await own.AcquireAsync((int)Math.Clamp(weight, 1, share), cancellation);
            turn.BeginWork(await _all.AcquireAsync((int)Math.Clamp(weight, 1, capacity), cancellation));
            return turn;
        }
        catch (OperationCanceledException)
        {
            turn.Dispose();
            throw;
        }
    }

    private static ConcurrencyLimiter Limiter(int permits) => new(new() { PermitLimit = permits, QueueLimit = int.MaxValue });

    private ConcurrencyLimiter Enter(string tenant)
    {
        lock (_gate)
        {
            (ConcurrencyLimiter own, int requests) = _tenants.TryGetValue(tenant, out var known) ? known : (Limiter(share), 0);
            _tenants[tenant] = (own, requests + 1);
            return own;
        }
    }

    private void Leave(string tenant)
    {
        lock (_gate)
        {
            (ConcurrencyLimiter own, int requests) = _tenants[tenant];
            if (requests > 1) _tenants[tenant] = (own, requests - 1);
            else _tenants.Remove(tenant);
        }
    }
}

/// <summary>The place of one request in a <see cref="Lane"/>.</summary>
internal sealed class Turn(Action leave) : IDisposable
{
    private RateLimitLease? _ofAll;

    public RateLimitLease? OfTenant { get; set; }

    public void BeginWork(RateLimitLease ofAll) => _ofAll = ofAll;

    /// <summary>Called before the answer is sent. A client that does not read then delays only its own tenant.</summary>
    public void EndWork() => Interlocked.Exchange(ref _ofAll, null)?.Dispose();

    public void Dispose()
    {
        EndWork();
        OfTenant?.Dispose();
        leave();
    }
}
