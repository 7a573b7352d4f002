using Hive.Api.Limits;

namespace Hive.Api.Protocol;

/// <summary>
/// Bounds the bytes of all large request bodies in progress, because decoding and admission need
/// several times their size. A request does not wait for room: its unread data would block the other
/// requests of its connection.
/// </summary>
internal sealed class BodyBudget(ApiLimits limits)
{
    /// <summary>A tenant gets this part of the budget, but always one body.</summary>
    private const int TenantPart = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _byTenant = new(StringComparer.Ordinal);
    private long _bytes;

    /// <summary>Raises what a request has reserved. False if there is no room.</summary>
    /// <param name="tenant">Empty for callers who may use all of the budget.</param>
    public bool TryGrow(string tenant, long reserved, long wanted)
    {
        lock (_gate)
        {
            long others = _byTenant.GetValueOrDefault(tenant) - reserved;
            bool exceedsShare = tenant.Length > 0 && others > 0 && others + wanted > limits.BodiesBytes / TenantPart;
            if (exceedsShare || _bytes - reserved + wanted > limits.BodiesBytes) return false;
            _byTenant[tenant] = others + wanted;
            _bytes += wanted - reserved;
            return true;
        }
    }

    public void Release(string tenant, long bytes)
    {
        lock (_gate)
        {
            _bytes -= bytes;
            _byTenant[tenant] -= bytes;
            if (_byTenant[tenant] == 0) _byTenant.Remove(tenant);
        }
    }
}
