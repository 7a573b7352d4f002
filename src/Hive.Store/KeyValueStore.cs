using System.Collections.Immutable;
using Hive.Store.Apply;
using Hive.Store.Reads;
using Hive.Store.State;
using Hive.Store.Transfer;

namespace Hive.Store;

/// <summary>
/// The replicated state machine. Its state changes only through <see cref="Apply"/>, which one
/// thread calls in log order. Readers take a <see cref="StoreSnapshot"/> in O(1) from any thread,
/// and never block the writer.
/// </summary>
public sealed class KeyValueStore
{
    // The revisions made by the current entry. Their changes are read only if a watcher or a listener waits for one of the keys.
    private readonly List<(long Revision, RevisionChanges? Changes)> _made = [];
    private long _groupsBefore;
    private StateWriter _writer = null!;
    private CommandExecutor _executor = null!;
    private Upkeep _upkeep = null!;
    private SlabCleaning _cleaning = null!;
    private StoreSnapshot _published;

    // Set if applying an entry failed half-way, which is a bug. The state is then unusable, and readers must not wait for a
    // new one.
    private volatile bool _failed;

    public KeyValueStore() : this(new StateWriter())
    {
    }

    internal KeyValueStore(StateWriter state)
    {
        Adopt(state);
        _published = new StoreSnapshot(_writer.Roots, Measure(_writer));
        Watches = new WatchHub(this);
    }

    private KeyValueStore(StoreSnapshot past)
    {
        _published = past;
        Watches = new WatchHub(this);
    }

    /// <summary>
    /// A read-only store that shows the keys as they were at a kept revision. It copies nothing, but
    /// holds the snapshot. Null if the revision is not kept.
    /// </summary>
    /// <param name="at">Zero: the newest revision.</param>
    public static KeyValueStore? AsOf(StoreSnapshot state, Revision at) =>
        RangeReader.CheckRevision(state.Roots, at) == StoreError.None ? new KeyValueStore(state.AsOf(at)) : null;

    /// <summary>A read-only store that shows the keys at a revision that is no longer kept, as another source knows them.</summary>
    public static KeyValueStore AsOf(StoreSnapshot state, Revision at, IPastKeys keys) => new(state.AsOf(at, keys));

    /// <summary>Index of the last applied entry. Part of the state and of every snapshot.</summary>
    public LogIndex AppliedIndex => Latest.AppliedIndex;

    public Term AppliedTerm => Latest.AppliedTerm;

    /// <summary>Stamp of the last applied entry.</summary>
    public Stamp LastStamp => Latest.Stamp;

    /// <summary>The store's current revision.</summary>
    public Revision Revision => Latest.Revision;

    /// <summary>Memory use as of the last applied entry.</summary>
    public StoreBytes Bytes => Latest.Bytes;

    /// <summary>Estimated memory as of the last applied entry, including the trees. O(1).</summary>
    public StoreFootprint Footprint => StoreFootprint.Of(Latest.Roots);

    /// <summary>
    /// Digest of the state at <see cref="AppliedIndex"/>. Members compare their digests. O(1).
    /// </summary>
    public StateDigest Digest => Latest.Digest;

    /// <summary>
    /// Changes whenever a side record changes (<see cref="StoreSnapshot.Record"/>). Zero if there
    /// is none. O(1), without taking a snapshot.
    /// </summary>
    public ulong RecordDigest => Latest.Roots.RecordDigest;

    /// <summary>Registers watchers and sends them events.</summary>
    public WatchHub Watches { get; }

    /// <summary>A known bug that is switched on. For tests only.</summary>
    internal StoreMutant Mutant
    {
        get => _writer.Mutant;
        set => _writer.Mutant = value;
    }

    /// <summary>
    /// The earliest log time at which something is due: a lease, or upkeep that needs an entry to
    /// run. Null if there is nothing.
    /// </summary>
    public LogTime? NextDeadline => Latest.NextDeadline;

    /// <summary>
    /// The log time from which the next entry ends leases. This can delete any number of keys. Null if
    /// there are no leases.
    /// </summary>
    public LogTime? NextLeaseEnd => Latest.NextLeaseEnd;

    /// <summary>The TTL in seconds of each session. The instance stays the same until a session begins or ends.</summary>
    public ImmutableSortedDictionary<LeaseId, long> Sessions => Latest.Roots.Sessions ?? ImmutableSortedDictionary<LeaseId, long>.Empty;

    public ImmutableSortedDictionary<LeaseId, ClientSession> ClientSessions =>
        Latest.Roots.ClientSessions ?? ImmutableSortedDictionary<LeaseId, ClientSession>.Empty;

    /// <summary>The client sessions that the last entry has begun or ended. Only for the thread that applies entries.</summary>
    public IReadOnlyList<LeaseId> ChangedClientSessions => _writer.ChangedClientSessions;

    /// <summary>
    /// Called on the apply thread after each entry that changed something, before its result is
    /// returned. It feeds the model of decoded objects. Must not block or throw. A revision that
    /// changed no key of <see cref="ReportedKeys"/> has no events here, and is left out if the same
    /// entry made a later revision.
    /// </summary>
    public event Action<RevisionChanges>? Changed;

    /// <summary>
    /// Selects the keys whose changes <see cref="Changed"/> reports, because reading the changes of
    /// every put would cost more than the put. Null: all keys. Set it before a listener is added.
    /// </summary>
    public KeySelector? ReportedKeys { get; set; }

    /// <summary>Learns of every revision with its author. Null for none.</summary>
    public IChangeTap? Tap { get; set; }

    /// <summary>
    /// Called on the thread that calls <see cref="Install"/>. The snapshot replaces everything that
    /// was known before.
    /// </summary>
    public event Action<StoreSnapshot>? Installed;

    /// <summary>
    /// Applies one entry. An empty command, such as the first entry of a term, only updates index,
    /// term and time. Log time never goes back: a lower stamp counts as the last one.
    /// </summary>
    /// <param name="last">Only for restoring an older state: ends no lease in a later revision. If a
    /// lease is left because of this, the command is left out too.</param>
    /// <param name="answersBatch">False for a <see cref="BatchCommand"/> of another member. Its results are
    /// then not created, because no caller waits for them here.</param>
    /// <exception cref="UnknownFormatException">A later version wrote the command. Readers see nothing of this entry, and the
    /// store cannot be used any more.</exception>
    public ApplyResult Apply(
        LogIndex index, Term term, Stamp stamp, ReadOnlyMemory<byte> command, Revision? last = null, bool answersBatch = true)
    {
        Invariant.Check(!_failed);
        _executor.AnswersBatches = answersBatch;
        try
        {
            return ApplyEntry(index, term, stamp, command, last);
        }
        catch
        {
            _failed = true;
            throw;
        }
    }

    private ApplyResult ApplyEntry(LogIndex index, Term term, Stamp stamp, ReadOnlyMemory<byte> command, Revision? last)
    {
        Invariant.Check(index > _writer.Roots.AppliedIndex || Mutant == StoreMutant.AppliesTwice,
            $"entry {index} after {_writer.Roots.AppliedIndex}");
        Invariant.Check(term >= _writer.Roots.AppliedTerm, $"term {term} after {_writer.Roots.AppliedTerm}");
        Begin(index, term, stamp);
        if (!_executor.EndDueLeases(last)) command = default;

        var outcome = default(CommandExecutor.Outcome);
        var idle = command.IsEmpty;
        var commands = 1;
        if (CommandCodec.TryReadPlainPut(command, out var put)) outcome = _executor.Execute(put);
        else if (!command.IsEmpty)
        {
            var decoded = CommandCodec.DecodeCommitted(command, index);
            outcome = decoded is null ? new CommandExecutor.Outcome(StoreError.Malformed) : _executor.Execute(decoded);
            idle = decoded is TickCommand;
            if (decoded is BatchCommand batch) commands = batch.Commands.Length;
        }
        _upkeep.Owe(idle
            ? StoreLimits.TrimmedPerTick
            : commands * StoreLimits.TrimmedPerApply + _writer.ChangedCount * StoreLimits.TrimmedPerChange);
        _cleaning.Owe(commands * StoreLimits.CleanedPerApply + _writer.ChangedBytes * StoreLimits.CleanedPerChangedByte);
        Publish();
        return _executor.Answer(outcome);
    }

    /// <summary>
    /// Returns the state at the last applied revision. O(1), from any thread. Never delays the
    /// writer, but may wait for the end of the current apply.
    /// </summary>
    public StoreSnapshot Snapshot()
    {
        var spin = new SpinWait();
        while (true)
        {
            var published = Volatile.Read(ref _published);
            if (published.TryHold()) return published;
            Invariant.Check(!_failed, $"the store failed when it applied the entry after {published.AppliedIndex}");
            spin.SpinOnce(sleep1Threshold: -1);
        }
    }

    /// <summary>
    /// Replaces the whole state by an imported one. Call it on the apply thread. Existing snapshots
    /// stay valid. Watchers continue from their position, or are told that the revisions they need
    /// are compacted.
    /// </summary>
    public void Install(StateImport import)
    {
        var writer = import.Take();
        Invariant.Check(writer.Roots.AppliedIndex >= _writer.Roots.AppliedIndex,
            $"state at {writer.Roots.AppliedIndex} over {_writer.Roots.AppliedIndex}");
        Latest.Retire();
        writer.Mutant = Mutant;
        Adopt(writer);
        Volatile.Write(ref _published, new StoreSnapshot(_writer.Roots, Measure(_writer)));
        Watches.Reset();
        Installed?.Invoke(Snapshot());
    }

    /// <summary>
    /// The last published state. It is not protected against changes, so only its simple fields may
    /// be read.
    /// </summary>
    private StoreSnapshot Latest => Volatile.Read(ref _published);

    private void Adopt(StateWriter writer)
    {
        _writer = writer;
        _executor = new CommandExecutor(writer) { Committed = OnCommitted };
        _upkeep = new Upkeep(writer);
        _cleaning = new SlabCleaning(writer);
    }

    private void Begin(LogIndex index, Term term, Stamp stamp)
    {
        // No reader has taken a snapshot since these nodes were made, so they can still be changed in place.
        if (!Latest.Retire()) _writer.Share();
        ref var roots = ref _writer.Roots;
        if (term > roots.AppliedTerm) Tap?.TermBegan(term, new Revision(roots.Revision), roots.Stamp.Wall, stamp.Wall);
        roots.AppliedIndex = index;
        roots.AppliedTerm = term;
        roots.Stamp = new Stamp(
            stamp.Log > roots.Stamp.Log ? stamp.Log : roots.Stamp.Log,
            stamp.Wall.CompareTo(roots.Stamp.Wall) > 0 ? stamp.Wall : roots.Stamp.Wall);
        _writer.ChangedBytes = 0;
        _writer.ChangedCount = 0;
        _writer.ChangedClientSessions.Clear();
        _made.Clear();
        _groupsBefore = Watches.GroupsOpened;
    }

    private void OnCommitted(int changes, Author? author)
    {
        ref var roots = ref _writer.Roots;
        var read = IsAwaited(changes) ? HistoryReader.Read(roots, roots.Revision, roots.Stamp) : null;
        _made.Add((roots.Revision, read));
        if (Tap is not { } tap) return;
        var events = IsTapped(tap, changes) ? (read ?? HistoryReader.Read(roots, roots.Revision, roots.Stamp)).Events : [];
        tap.Committed(new Revision(roots.Revision), roots.Stamp.Wall, author, events);
    }

    private bool IsTapped(IChangeTap tap, int changes)
    {
        ref var roots = ref _writer.Roots;
        for (var position = 0; position < changes; position++)
        {
            if (tap.Wants(HistoryReader.KeyOf(roots.Slabs, roots.ChangeAt(roots.Revision, position)))) return true;
        }
        return false;
    }

    /// <summary>True if a watcher or a listener waits for a key that the newest revision changed.</summary>
    private bool IsAwaited(int changes)
    {
        if (Changed is null && Watches.Count == 0) return false;
        ref var roots = ref _writer.Roots;
        for (var position = 0; position < changes; position++)
        {
            var key = HistoryReader.KeyOf(roots.Slabs, roots.ChangeAt(roots.Revision, position));
            if ((Changed is not null && ReportedKeys?.Invoke(key) != false) || Watches.IsAwaited(key)) return true;
        }
        return false;
    }

    private void Publish()
    {
        Volatile.Write(ref _published, new StoreSnapshot(_writer.Roots, Measure(_writer), _cleaning.HasWork));
        if (_made.Count == 0) return;
        Watches.Publish(_made, _groupsBefore);
        if (Changed is not { } changed) return;
        for (var i = 0; i < _made.Count; i++)
        {
            var (revision, changes) = _made[i];
            if (changes is not null) changed(changes);
            else if (i == _made.Count - 1) changed(new RevisionChanges(new Revision(revision), _writer.Roots.Stamp, []));
        }
    }

    private static StoreBytes Measure(StateWriter writer) =>
        new(writer.Heap.TotalBytes, writer.Heap.LiveBytes, writer.Roots.LiveBytes, writer.Roots.HistoryBytes);
}
