using Hive.Drone.Contracts;

namespace Hive.Drone.Fence;

/// <summary>A renewal to send. The new deadline is counted from <paramref name="SentAt"/>.</summary>
public readonly record struct RenewRequest(long Sequence, HostTime SentAt);

/// <summary>
/// Determines until when this drone's session is certainly valid. The queens count a lease from a
/// time stamp that is never earlier than the sending of its renewal. So the drone counts from the
/// sending, not from the answer, and subtracts the possible drift between clocks.
/// </summary>
public sealed class LeaseClock(double drift = DroneLimits.ClockDrift)
{
    private const int Remembered = 64;
    private readonly SortedDictionary<long, HostTime> _sent = [];
    private long _sequence;

    /// <summary>The session is certainly valid until this time. Null if there has never been one.</summary>
    public HostTime? Deadline { get; private set; }

    /// <summary>True once the deadline comes from a renewal of this process.</summary>
    public bool IsRenewed { get; private set; }

    /// <summary>
    /// Uses the deadline of an earlier process of this drone, so that a restart stops no pods.
    /// </summary>
    public void Restore(HostTime deadline) => Deadline ??= deadline;

    /// <summary>
    /// Records that a renewal is sent. Only the newest 64 unanswered ones are remembered, because
    /// an answer to an older one is useless.
    /// </summary>
    public RenewRequest Send(HostTime now)
    {
        _sequence++;
        _sent[_sequence] = now;
        while (_sent.Count > Remembered) _sent.Remove(First());
        return new RenewRequest(_sequence, now);
    }

    /// <summary>Records an answer. A late or repeated answer never moves the deadline back.</summary>
    public void Renewed(long sequence, TimeSpan timeToLive)
    {
        if (!_sent.TryGetValue(sequence, out HostTime sent)) return;
        while (_sent.Count > 0 && First() <= sequence) _sent.Remove(First());
        long life = (long)(timeToLive.Ticks * (1 - drift));
        HostTime deadline = sent + TimeSpan.FromTicks(life);
        // A restored deadline may include an announced absence, which ends with the first renewal.
        if (!IsRenewed || deadline > Deadline) Deadline = deadline;
        IsRenewed = true;
    }

    /// <summary>True if unique pods must no longer run.</summary>
    public bool Passed(HostTime now) => Deadline is not { } deadline || now >= deadline;

    private long First()
    {
        foreach (long sequence in _sent.Keys) return sequence;
        return 0;
    }
}
