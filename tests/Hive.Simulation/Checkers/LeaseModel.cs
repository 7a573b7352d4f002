using Hive.Raft;
using Hive.Simulation.Clients;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Checkers;

/// <summary>
/// A simple model of leases and of the one key that is attached to them. A lease expires by the
/// log's time, and a session when a leader says so. The key can be written only with an active lease, and is deleted with it. The model
/// shares no code with the store.
/// </summary>
internal sealed class LeaseModel
{
    private readonly SortedDictionary<LeaseId, (long Seconds, LogTime Deadline)> _leases = [];
    private readonly Dictionary<LeaseId, LogIndex> _sessions = [];
    private LeaseId _holder;
    private LogTime _now;

    public void Apply(Entry entry, Command? command, ApplyResult result)
    {
        if (entry.Stamp.Log > _now) _now = entry.Stamp.Log;
        foreach (var (lease, (_, deadline)) in _leases.ToArray())
            if (deadline <= _now && !_sessions.ContainsKey(lease)) End(lease);
        switch (command)
        {
            case LeaseGrantCommand grant when result.Error == StoreError.None:
                _leases.Add(grant.Lease, (grant.TimeToLiveSeconds, _now + TimeSpan.FromSeconds(grant.TimeToLiveSeconds)));
                if (grant.IsClientSession) _sessions.Add(grant.Lease, entry.Index);
                break;
            case LeaseRevokeCommand revoke:
                End(revoke.Lease);
                break;
            case LeaseRenewCommand renew:
                Renew(renew.Leases, result);
                break;
            case ClientSessionAdoptCommand adopt:
                Renew(adopt.Leases, result);
                foreach (var lease in adopt.Leases.Where(_leases.ContainsKey)) _sessions.TryAdd(lease, entry.Index);
                break;
            case ClientSessionEndCommand end when _sessions.GetValueOrDefault(end.Lease) == end.Opened:
                End(end.Lease);
                break;
            case MutateCommand { Operation: TxnOperation { Success: [PutOperation put] } } when put.Key.Span.SequenceEqual(
                LockClient.LockKey):
                Take(entry, put, result);
                break;
        }
    }

    private void End(LeaseId lease)
    {
        _leases.Remove(lease);
        _sessions.Remove(lease);
        if (_holder == lease) _holder = default;
    }

    private void Renew(IReadOnlyList<LeaseId> leases, ApplyResult result)
    {
        var seconds = (result.Result as LeaseRenewResult)?.TimeToLiveSeconds ?? [];
        for (int i = 0; i < leases.Count; i++)
        {
            var lease = leases[i];
            bool lives = _leases.TryGetValue(lease, out var known);
            long expected = _sessions.ContainsKey(lease) ? LeaseRenewResult.AskLeader : lives ? known.Seconds : 0;
            Violation.Unless(i < seconds.Length && seconds[i] == expected, "leases-end-when-the-log-says",
                () => $"renewal of {lease} at {result.Index}: {(i < seconds.Length ? seconds[i] : -1)} s, alive: {lives}");
            if (lives) _leases[lease] = known with { Deadline = _now + TimeSpan.FromSeconds(known.Seconds) };
        }
    }

    private void Take(Entry entry, PutOperation put, ApplyResult result)
    {
        bool free = _holder.IsNone, lives = _leases.ContainsKey(put.Lease);
        bool taken = result.Result is TxnResult { Succeeded: true };
        Violation.Unless(!taken || lives, "locks-need-a-living-lease",
            () => $"{entry}: the lock was taken under {put.Lease}, which is over");
        Violation.Unless(taken == (free && lives), "lease-exclusivity",
            () => $"{entry}: lock {(taken ? "taken" : "refused")}, free: {free}, lease alive: {lives}");
        if (taken) _holder = put.Lease;
    }
}
