using System.Net;
using Hive.Objects.Contracts;

namespace Hive.Network.Dns;

/// <summary>Finds the groups of name servers of which none answers. One silent server beside a working one is no outage.</summary>
internal sealed class NameServerOutages(TimeProvider clock)
{
    private const int FewestQueries = 3;
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(8), Memory = TimeSpan.FromMinutes(6);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Outage> _outages = [];
    private readonly HashSet<string> _answered = [];

    /// <summary>Takes the result of a query that all these servers were offered.</summary>
    public void Count(IPEndPoint[] servers, bool isAnswered)
    {
        if (servers.Length == 0) return;
        string group = string.Join(", ", servers.AsEnumerable());
        long now = clock.GetTimestamp();
        lock (_gate)
        {
            if (isAnswered)
            {
                _outages.Remove(group);
                _answered.Add(group);
                return;
            }
            Outage outage = _outages.GetValueOrDefault(group) ?? new Outage(now, now, 0);
            _outages[group] = outage with { Last = now, Queries = outage.Queries + 1 };
        }
    }

    /// <summary>Forgets the outages that no query has met for long, and returns those that last.</summary>
    public SilentNameServers[] Close()
    {
        bool IsLasting(Outage outage) => outage.Queries >= FewestQueries && clock.GetElapsedTime(outage.First, outage.Last) >= Lasting;

        lock (_gate)
        {
            foreach ((string group, Outage outage) in _outages)
            {
                if (clock.GetElapsedTime(outage.Last) > Memory) _outages.Remove(group);
            }
            IEnumerable<string> lasting = _outages.Where(one => IsLasting(one.Value)).Select(one => one.Key);
            return [.. lasting.Select(group => new SilentNameServers(group, _answered.Contains(group)))];
        }
    }

    private sealed record Outage(long First, long Last, long Queries);
}
