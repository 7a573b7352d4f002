using System.Collections.Immutable;
using Hive.Platform.Loops;
using Hive.Store;

namespace Hive.Queen.Shell;

/// <summary>
/// Keeps the store within the disk and within its quota of memory. Near either limit, commands that
/// make the state larger are refused before they are proposed. So applying an entry never depends
/// on a member's disk or memory. Deletes and compaction are always accepted.
/// </summary>
/// <param name="members">The current members, with the quotas that they have published.</param>
/// <param name="waiting">The number of calls in progress on this member.</param>
/// <param name="send">Proposes a command without asking this guard.</param>
internal sealed class SpaceGuard(
    QueenOptions options, KeyValueStore store, Func<ImmutableArray<QueenMember>> members, Func<int> waiting,
    Func<Command, bool, CancellationToken, ValueTask<ProposalResult>> send)
{
    /// <summary>A put up to this size needs no reservation while half of the quota is free.</summary>
    private const int SmallPutBytes = 4096;

    /// <summary>What such a put is assumed to need, with its decoded object.</summary>
    private const int SmallPutWeight = 4 * SmallPutBytes;

    /// <summary>Pause before a command asks again that waits for other commands or for a compaction.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly StoreMeter _meter = new(store, options.Decoded);
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _line = new(1);
    private int _inLine;
    private volatile bool _isLow;
    private long _nextLook;
    private long _quota = options.Quota;
    private int _members = 1;

    /// <summary>Number of small puts that may pass before the store is measured again.</summary>
    private long _freePuts;
    private long _reserved;
    private long _reserveFrom;
    private int _compacting;
    private SpaceLevel _told;

    private enum Verdict { Reserved, Wait, Refuse }

    /// <summary>True while the disk is nearly full. Checks the disk from time to time.</summary>
    public bool IsLow
    {
        get
        {
            long now = Environment.TickCount64;
            long due = Volatile.Read(ref _nextLook);
            if (now >= due
                && Interlocked.CompareExchange(ref _nextLook, now + (long)options.Limits.SpaceLook.TotalMilliseconds, due) == due)
            {
                Look();
            }
            return _isLow;
        }
    }

    /// <summary>The store's memory, compared with the smallest quota of all members.</summary>
    public StoreSpace Space
    {
        get
        {
            lock (_gate) return Measure(_meter.Footprint);
        }
    }

    /// <summary>
    /// True if the command may be proposed at once. Otherwise it must go through
    /// <see cref="ProposeAsync"/>. This is the path of almost every put.
    /// </summary>
    public bool Passes(Command command)
    {
        if (!command.Grows || command.IsEssential) return true;
        if (IsLow) return false;
        return Volatile.Read(ref _quota) == 0
            || (CommandGrowth.SinglePutBytes(command) <= SmallPutBytes && Interlocked.Decrement(ref _freePuts) >= 0);
    }

    /// <summary>Reserves memory for the command while it is in progress, or refuses it.</summary>
    public async ValueTask<ProposalResult> ProposeAsync(Command command, bool isBrief, CancellationToken cancellation)
    {
        long weight = CommandGrowth.AtMost(command, _meter);
        Verdict verdict = Volatile.Read(ref _inLine) == 0 ? Reserve(command, weight) : Verdict.Wait;
        if (verdict == Verdict.Wait) verdict = await WaitInLineAsync(command, weight, cancellation).ConfigureAwait(false);
        if (verdict == Verdict.Wait) return new ProposalResult(QueenCode.TooManyRequests, null);
        if (verdict == Verdict.Refuse)
        {
            return new ProposalResult(QueenCode.Ok,
                new ApplyResult(store.AppliedIndex, store.AppliedTerm, store.Revision, StoreError.NoSpace, null));
        }
        try
        {
            return await send(command, isBrief, cancellation).ConfigureAwait(false);
        }
        finally
        {
            lock (_gate) _reserved -= weight;
        }
    }

    /// <summary>Follows the members' quotas and shortens the history, also while this member gets no writes.</summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            StoreSpace space = Space;
            Tell(space);
            if (space.Quota > 0 && space.History > space.HistoryAllowed) await CompactAsync();
            await run.NextBeatAsync(options.Limits.SpaceLook);
        }
    }

    /// <summary>
    /// Serves waiting commands in the order of their arrival. A waiting request keeps the state that it
    /// has read in memory, so later commands must not prolong its wait.
    /// </summary>
    /// <returns><see cref="Verdict.Wait"/> after the time-out.</returns>
    private async ValueTask<Verdict> WaitInLineAsync(Command command, long weight, CancellationToken cancellation)
    {
        long deadline = Environment.TickCount64 + (long)options.Limits.RequestTimeout.TotalMilliseconds;
        Interlocked.Increment(ref _inLine);
        bool isFirst = false;
        try
        {
            isFirst = await _line.WaitAsync(options.Limits.RequestTimeout, cancellation).ConfigureAwait(false);
            if (!isFirst) return Verdict.Wait;
            Verdict verdict;
            while ((verdict = Reserve(command, weight)) == Verdict.Wait && Environment.TickCount64 < deadline)
            {
                await Task.Delay(Pause, cancellation).ConfigureAwait(false);
            }
            return verdict;
        }
        finally
        {
            Interlocked.Decrement(ref _inLine);
            if (isFirst) _line.Release();
        }
    }

    private Verdict Reserve(Command command, long weight)
    {
        if (IsLow) return Verdict.Refuse;
        lock (_gate)
        {
            StoreFootprint now = _meter.Footprint;
            StoreSpace space = Measure(now);
            _reserveFrom = space.ReserveFrom;
            long room = space.Quota - space.Used;
            if (room <= 0 && (room = RoomAboveQuota(command, space)) <= 0) return Verdict.Refuse;
            if (now.CanShrink && space.History > space.HistoryAllowed)
            {
                if (Volatile.Read(ref _compacting) == 0) _ = Task.Run(CompactAsync);
                if (space.History > space.HistoryAllowed + space.Quota / 8) return Verdict.Wait;
            }
            // The members do not know each other's commands in progress, so each may have only its share of the room in
            // progress, and together at most an eighth of the quota. One command always fits.
            if (_reserved > 0 && (_reserved + weight) * _members > Math.Min(room, space.Quota / 8)) return Verdict.Wait;
            _reserved += weight;
            return Verdict.Reserved;
        }
    }

    private long RoomAboveQuota(Command command, StoreSpace space)
    {
        StoreSnapshot state = store.Snapshot();
        if (CommandGrowth.IsNone(command, _meter, state)) return space.HistoryAllowed;
        return CommandGrowth.IsSmallUpdate(command, _meter, state) ? space.Ceiling - space.Used : 0;
    }

    private StoreSpace Measure(StoreFootprint now)
    {
        ImmutableArray<QueenMember> all = members();
        long quota = options.Quota;
        foreach (QueenMember member in all)
        {
            if (member.Id != options.Self && member.Quota > 0 && (quota == 0 || member.Quota < quota)) quota = member.Quota;
        }
        _members = Math.Max(1, all.Length);
        Volatile.Write(ref _quota, quota);
        long plenty = quota / 2 - now.Present - now.History;
        Volatile.Write(ref _freePuts, plenty / _members / SmallPutWeight - waiting());
        // The reserve begins at the lowest use since the first write that found the store full. An earlier start would
        // be a size that the store only passed while it replayed its log.
        _reserveFrom = now.Present < quota ? 0 : Math.Min(_reserveFrom, now.Present);
        long reserveFrom = _reserveFrom == 0 && now.Present >= quota ? now.Present : _reserveFrom;
        return new StoreSpace(now.Present, now.History, quota) { ReserveFrom = reserveFrom };
    }

    /// <summary>
    /// Forgets the oldest history, down to three quarters of what is allowed. Every member may do
    /// this, because the leader may be of a release without a quota.
    /// </summary>
    private async Task CompactAsync()
    {
        if (Interlocked.Exchange(ref _compacting, 1) != 0) return;
        try
        {
            // If the proposal fails, the history is still too large at the next look.
            if (StoreFootprint.CompactionFor(store.Snapshot(), Space.HistoryAllowed / 4 * 3) is { } at)
            {
                await send(new CompactCommand(at), false, CancellationToken.None);
            }
            await Task.Delay(Pause);
        }
        finally
        {
            Volatile.Write(ref _compacting, 0);
        }
    }

    private void Tell(StoreSpace space)
    {
        SpaceLevel level = space.Level == SpaceLevel.Exhausted ? SpaceLevel.Full : space.Level;
        if (level == _told) return;
        _told = level;
        var (severity, text) = level switch
        {
            SpaceLevel.Full => (QueenLogLevel.Error, "is full: writes that need more space are rejected until something is deleted"),
            SpaceLevel.Low => (QueenLogLevel.Warning, "is nearly full: delete what is not needed, or give the queens more memory"),
            _ => (QueenLogLevel.Information, "has room again"),
        };
        options.Log(severity, $"the store uses {space} and {text}");
    }

    private void Look()
    {
        // There must be space for one more snapshot, which allows the log to be shortened, and for two segments written in the
        // meantime.
        StoreBytes bytes = store.Bytes;
        long reserve = 2L * options.JournalLimits.SegmentBytes + bytes.LiveBytes + bytes.HistoryBytes;
        bool low = options.Disk.FreeBytes() < reserve;
        if (low == _isLow) return;
        _isLow = low;
        options.Log(
            low ? QueenLogLevel.Error : QueenLogLevel.Information,
            low ? "the disk is nearly full: writes that need more space are rejected, deletes and compaction are accepted" : "there is free space on the disk again: all writes are accepted");
    }
}
