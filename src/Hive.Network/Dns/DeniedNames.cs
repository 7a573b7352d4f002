using Hive.Objects.Contracts;

namespace Hive.Network.Dns;

/// <summary>Finds the missing Services for which pods keep asking. It reads only a sample, so a flood of queries costs nothing more.</summary>
internal sealed class DeniedNames
{
    private const int SamplesInRound = 32, LastingRounds = 3, RememberedRounds = 15;
    private readonly Lock _gate = new();
    private readonly Dictionary<DeniedService, (int First, int Last)> _denied = [];
    private int _round, _samples;

    /// <summary>Takes the answer to a query.</summary>
    public void Count(ReadOnlySpan<byte> answer)
    {
        if (Volatile.Read(ref _samples) >= SamplesInRound || DnsMessage.CodeOf(answer) != DnsCode.NoSuchName) return;
        string[] labels = DnsMessage.NameOf(answer).Split('.');
        lock (_gate)
        {
            _samples++;
            if (labels is not [var name, var space, "svc", _, ..]) return;
            var service = new DeniedService(space, name);
            _denied[service] = (_denied.TryGetValue(service, out var known) ? known.First : _round, _round);
        }
    }

    /// <summary>Ends a round, and returns the names that were denied in several.</summary>
    public DeniedService[] Close()
    {
        lock (_gate)
        {
            (_round, _samples) = (_round + 1, 0);
            foreach ((DeniedService service, (_, int last)) in _denied)
            {
                if (_round - last > RememberedRounds) _denied.Remove(service);
            }
            return [.. _denied.Where(pair => pair.Value.Last - pair.Value.First >= LastingRounds).Select(pair => pair.Key)];
        }
    }
}
