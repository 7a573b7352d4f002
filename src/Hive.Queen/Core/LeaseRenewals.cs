using System.Buffers;
using System.Collections.Immutable;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// Combines renewals of leases that are no sessions yet into one log entry. Only one proposal is in
/// progress at a time. The next is sent when that one is finished and
/// <see cref="QueenLimits.RenewalInterval"/> has passed. A renewal that arrives while nothing is in
/// progress is sent at once.
/// </summary>
internal sealed class LeaseRenewals(
    QueenLimits limits, OwnProposals own, Func<ImmutableArray<LeaseId>, Command> command, Action<LeaseId, CoreAnswer> answer)
{
    private readonly List<(ulong Number, LeaseId Lease)> _gathered = [];
    private List<(ulong Number, LeaseId Lease)> _underWay = [];
    private SortedDictionary<LeaseId, int> _places = [];
    private ulong _proposal;
    private TimeSpan _next;

    public void Renew(ulong number, LeaseId lease)
    {
        if (_gathered.Count >= limits.Waiters)
        {
            answer(lease, new CoreAnswer(number, QueenCode.TooManyRequests));
            return;
        }
        _gathered.Add((number, lease));
    }

    /// <summary>Proposes the collected renewals, if it is time.</summary>
    public void Flush(TimeSpan now)
    {
        if (_proposal != 0 || _gathered.Count == 0 || now < _next) return;
        _places = [];
        int taken = Math.Min(_gathered.Count, limits.RenewalsPerEntry);
        _underWay = _gathered.GetRange(0, taken);
        _gathered.RemoveRange(0, taken);
        foreach (var (_, lease) in _underWay) _places.TryAdd(lease, 0);
        ImmutableArray<LeaseId> leases = [.. _places.Keys];
        for (int i = 0; i < leases.Length; i++) _places[leases[i]] = i;
        _next = now + limits.RenewalInterval;
        _proposal = own.NextNumber();
        own.Propose(_proposal, command(leases));
    }

    /// <summary>Handles an answer. False if its number does not belong to a renewal.</summary>
    public bool TryTake(CoreAnswer of)
    {
        if (of.Number != _proposal || _proposal == 0) return false;
        _proposal = 0;
        ImmutableArray<long> granted = of.Applied?.Result is LeaseRenewResult renewed ? renewed.TimeToLiveSeconds : default;
        foreach (var (number, lease) in _underWay)
        {
            long seconds = granted.IsDefault ? 0 : granted[_places[lease]];
            answer(lease, new CoreAnswer(number, of.Code, null, seconds));
        }
        _underWay = [];
        return true;
    }
}
