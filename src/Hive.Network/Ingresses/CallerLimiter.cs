using System.Net;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>Counts the requests of each caller of an Ingress with <see cref="CallerLimits"/>. Its size is bounded.</summary>
internal sealed class CallerLimiter(TimeProvider clock)
{
    public const int MostCallers = 50_000;

    private readonly long _start = clock.GetTimestamp();
    private readonly Lock _gate = new();
    private Dictionary<(string Namespace, string Ingress, IPAddress Caller), Account> _recent = [], _older = [];

    /// <summary>Returns null if the caller is above a limit. Otherwise dispose the result when the request has ended.</summary>
    public IDisposable? TryAdmit(IngressRoute route, CallerLimits limits, IPAddress caller)
    {
        if (IngressRequest.IsIn(limits.Exempt, caller)) return new Account();
        var key = (route.Namespace, route.Ingress, NetworkOf(caller));
        lock (_gate)
        {
            if (!_recent.TryGetValue(key, out Account? account))
            {
                account = _older.GetValueOrDefault(key) ?? new Account();
                // Only callers that were silent during a whole generation are forgotten.
                if (_recent.Count >= MostCallers / 2) (_older, _recent) = (_recent, []);
                _recent[key] = account;
            }
            return account.TryTake(limits, clock.GetElapsedTime(_start).Ticks) ? account : null;
        }
    }

    /// <summary>A caller with IPv6 can choose any address of its /64.</summary>
    private static IPAddress NetworkOf(IPAddress caller) =>
        caller.GetAddressBytes() is { Length: 16 } bytes ? new IPAddress([.. bytes[..8], .. new byte[8]]) : caller;

    /// <summary>Two token buckets, each stored as the time at which it is full again.</summary>
    private sealed class Account : IDisposable
    {
        private long _secondFullAt, _minuteFullAt;
        private int _open;

        public bool TryTake(CallerLimits limits, long now)
        {
            long After(long fullAt, long period, int rate) => rate == 0 ? now : Math.Max(fullAt, now) + (period / rate);

            long second = After(_secondFullAt, TimeSpan.TicksPerSecond, limits.PerSecond);
            long minute = After(_minuteFullAt, TimeSpan.TicksPerMinute, limits.PerMinute);
            if (second - now > limits.Burst * TimeSpan.TicksPerSecond) return false;
            if (minute - now > limits.Burst * TimeSpan.TicksPerMinute) return false;
            if (limits.Concurrent > 0 && Volatile.Read(ref _open) >= limits.Concurrent) return false;
            (_secondFullAt, _minuteFullAt) = (second, minute);
            Interlocked.Increment(ref _open);
            return true;
        }

        public void Dispose() => Interlocked.Decrement(ref _open);
    }
}
