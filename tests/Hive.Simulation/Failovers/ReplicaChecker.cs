using System.Numerics;
using Hive.Control;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;

namespace Hive.Simulation.Failovers;

/// <summary>Plays the database in the running containers, and checks the files on which each one starts.</summary>
internal sealed class ReplicaChecker
{
    /// <summary>The time from a standby's report until a former standby has carried out the order that rests on it.</summary>
    private static readonly TimeSpan OrderTakes = TimeSpan.FromSeconds(1);

    private readonly PodsWorld _world;
    private readonly Dictionary<string, WriteLedger> _ledgers = [];
    private readonly List<Writer> _writers = [];

    /// <summary>Each state that the first and the last volume have had at the same time.</summary>
    private readonly HashSet<(BigInteger, BigInteger)> _moments = [(0, 0)];

    /// <summary>All writes that the writable copy of an epoch has ever had, in any history of its node.</summary>
    private readonly Dictionary<(string Folder, string Node, long? Epoch), BigInteger> _writesOfCopies = [];

    /// <summary>Writes that a restore has left only on former standbys, whose removal the leader may have ordered already.</summary>
    private readonly List<(string Folder, BigInteger Writes, TimeSpan Until)> _beingRemoved = [];

    /// <summary>The nodes that had no role at the start of an epoch. One may get a role again before it shows its snapshots.</summary>
    private readonly HashSet<(string Folder, long Epoch, string Node)> _retiredAtStart = [];
    private bool _acceptsMixedMoments;
    private bool _isRestoringQueens;

    public ReplicaChecker(PodsWorld world)
    {
        _world = world;
        Evidence = new LossEvidence(world);
        world.Witness.Changed += (changes, _) => Follow(changes);
    }

    public LossEvidence Evidence { get; }

    public long Consents { get; private set; }

    public long Failovers { get; private set; }

    public long Setbacks { get; private set; }

    public long Forks { get; private set; }

    public long Moves { get; private set; }

    public long Rollbacks { get; private set; }

    /// <summary>When a fault last put older records in place. Null if none has.</summary>
    public TimeSpan? RecordsRestoredAt { get; private set; }

    public long RecordWrites { get; private set; }

    public bool IsServing => _writers.Any(writer => writer.Container.IsRunning);

    /// <summary>An administrator has given a node's name to a copy of its machine, with the files of that copy.</summary>
    public bool HasCopyTakenOver => _world.Names.HasCopyGotSession;

    public WriteLedger LedgerOf(string folder)
    {
        _ledgers.TryAdd(folder, new WriteLedger(folder));
        return _ledgers[folder];
    }

    public void Started(SimDrone drone, SimContainer container)
    {
        if (container.Name == Neighbour.Name) return;
        SimClaimFolders disk = drone.Disk.Claims;
        IEnumerable<Volume> claims = container.Order.Of.Pod.Spec.Volumes.Where(volume => volume.PersistentVolumeClaim is not null);
        string[] folders = [.. claims.Select(volume => disk.ReadLink(SimClaimFolders.LinkOf(container.Pod, volume.Name))!)];
        SimFiles[] files = [.. folders.Select(disk.FilesOf).OfType<SimFiles>()];
        Violation.Unless(files.Length == folders.Length, "no-stale-copy-serves", () => $"{drone} starts {container.Id} without its files");

        _writers.RemoveAll(other => !other.Container.IsRunning);
        var writer = new Writer(drone, container, folders, files);
        if (!HasCopyTakenOver) CheckStart(writer);
        _writers.Add(writer);
    }

    /// <summary>Each running container writes to one of its volumes.</summary>
    public void Write(int volume)
    {
        foreach (Writer writer in _writers.Where(writer => writer.Container.IsRunning))
        {
            SimImages disk = writer.Drone.Disk.Claims.Images;
            if (disk.IsFull || disk.PausedUntil > _world.Timeline.Now) continue;
            LedgerOf(writer.Folders[volume]).Write(writer.Files[volume], _world.Timeline.Now);
            _moments.Add(writer.Moment);

            string folder = writer.Folders[volume];
            var copy = (folder, writer.Drone.Name, disk.ByFolder.GetValueOrDefault(folder)?.LinkedEpoch);
            _writesOfCopies[copy] = _writesOfCopies.GetValueOrDefault(copy) | writer.Files[volume].Writes;
        }
    }

    public void CheckKept()
    {
        if (HasCopyTakenOver) return;
        foreach ((string folder, BigInteger writes, _) in _beingRemoved) LedgerOf(folder).GiveUp(writes & ~WritesOn(_world.Drones, folder));
        _beingRemoved.RemoveAll(removal => removal.Until <= _world.Timeline.Now);

        foreach ((string folder, WriteLedger ledger) in _ledgers) ledger.CheckKept(WritesOn(_world.Drones, folder));
    }

    /// <summary>A machine has just gone back. Hive cannot keep the writes that only its disk had.</summary>
    public void Restored(SimDrone drone, bool hasMemory)
    {
        Evidence.NoteRestore(drone, hasMemory);

        // The administrator will discard a second machine of a node's name.
        SimDrone[] nodes = [.. _world.Drones.GroupBy(one => one.Name).Select(machines => machines.First())];
        foreach ((string folder, WriteLedger ledger) in _ledgers) ledger.GiveUp(~WritesOn(nodes, folder));
        foreach (Stored<PersistentVolume> volume in _world.Witness.View.All<PersistentVolume>()) NoteRemovals(volume.Value, nodes);
    }

    /// <summary>The next changes of records are no decisions of Hive.</summary>
    public void BeginRestoreOfQueens(bool isAnnounced)
    {
        RecordsRestoredAt = _world.Timeline.Now;
        Evidence.NoteRestoreOfQueens(isAnnounced);
        _isRestoringQueens = true;
    }

    public void EndRestoreOfQueens() => _isRestoringQueens = false;

    public void Drafted(SimDrone drone, string folder, SnapshotId snapshot, BigInteger writes)
    {
        LedgerOf(folder).Snapshots[snapshot] = writes;
        Uses(drone, folder, writes);
    }

    /// <summary>A node treats its copy as the present data. If nothing can tell that the copy went back, the loss is excused.</summary>
    /// <param name="record">The record under which the node did that. Null for the present one.</param>
    public void Uses(SimDrone drone, string folder, BigInteger files, StandbyRecord? record = null)
    {
        WriteLedger ledger = LedgerOf(folder);
        BigInteger missing = ledger.Seen & ~files & Evidence.WritesBeforeRestore(drone);
        if (missing.IsZero || Evidence.HasWitness(drone, folder, missing, record)) return;
        _world.Note($"checker: no running machine can tell that {folder} on {drone} went back");
        ledger.Forget(missing);
    }

    /// <summary>A user has read this problem, and accepts its offer.</summary>
    public void Accept(StandbyRecord record)
    {
        Consents++;
        var consent = new Consent(record.Problem!.Offer!, StatedMoments.Of(record.Problem));
        foreach (WriteLedger ledger in _ledgers.Values) ledger.Consents.Add(consent);
        _acceptsMixedMoments |= record.Problem.Text.Contains("different moments", StringComparison.Ordinal);
    }

    private static BigInteger WritesOn(IEnumerable<SimDrone> drones, string folder) => drones
        .Select(drone => drone.Disk.Claims.Images.ByFolder.GetValueOrDefault(folder)?.AllWrites ?? 0)
        .Aggregate(BigInteger.Zero, (all, writes) => all | writes);

    private void NoteRemovals(PersistentVolume volume, SimDrone[] nodes)
    {
        if (StandbyStorage.RecordOf(volume) is not { HasCopy: true } record) return;
        string folder = LocalStorage.FolderOf(volume)!;
        BigInteger onFormer = WritesOn(nodes.Where(node => record.Retired.Contains(node.Name)), folder);
        BigInteger onOthers = WritesOn(nodes.Where(node => !record.Retired.Contains(node.Name)), folder);
        _beingRemoved.Add((folder, onFormer & ~onOthers, _world.Timeline.Now + OrderTakes));
    }

    private void CheckStart(Writer writer)
    {
        foreach (Writer other in _writers)
        {
            Violation.Unless(other.Files.SequenceEqual(writer.Files), "one-copy-is-written",
                () => $"{writer.Drone} starts {writer.Container.Id} while {other.Drone} runs {other.Container.Id} on another copy");
        }
        foreach ((string folder, SimFiles files) in writer.Folders.Zip(writer.Files))
        {
            Uses(writer.Drone, folder, files.Writes);
            LedgerOf(folder).CheckStart(writer.Drone.Name, files.Writes);
        }

        bool isNewMoment = _moments.Add(writer.Moment);
        Violation.Unless(!isNewMoment || _acceptsMixedMoments, "claims-share-their-moment",
            () => $"{writer.Drone} starts {writer.Container.Id} on claims that never had these files at the same time");
        _acceptsMixedMoments = false;
    }

    private void Follow(IReadOnlyList<Change> changes)
    {
        foreach (Change change in changes)
        {
            if (change is not { Before: Stored<PersistentVolume> before, After: Stored<PersistentVolume> after }) continue;
            if (StandbyStorage.RecordOf(before.Value) is not { } old || StandbyStorage.RecordOf(after.Value) is not { } next) continue;
            RecordWrites++;
            if (_world.Trace.Prints) _world.Note($"record of {after.Value.Name}: {StandbyJson.Write(next)}");
            CheckStartOfLag(next);
            if (_isRestoringQueens || HasCopyTakenOver) continue;

            string folder = LocalStorage.FolderOf(after.Value)!;
            if (next.Epoch > old.Epoch) _retiredAtStart.UnionWith(next.Retired.Select(node => (folder, next.Epoch, node)));
            if (next.Setback is not null && old.Setback is null) NoteSetback(next);
            if (!next.IsUnconfirmed && next.Epoch > old.Epoch) NoteEpoch(LedgerOf(folder), old, next);
            bool isConfirmed = old.IsUnconfirmed && !next.IsUnconfirmed;
            if (isConfirmed && next.LastFailover is { } named) NoteAdoptedFailover(LedgerOf(folder), named);
            if (!next.IsUnconfirmed && next.LastFork is { } fork && fork != old.LastFork) NoteFork(LedgerOf(folder), next, fork);
            if (next.Problem is { Offer: not null } offer && offer != old.Problem) CheckOffer(folder, offer, next);
        }
    }

    /// <summary>A lag that starts in the future does not grow during an outage of the queens, so a failover could lose too much.</summary>
    private void CheckStartOfLag(StandbyRecord record)
    {
        long now = _world.Time.GetUtcNow().ToUnixTimeSeconds();
        bool isInFuture = record.LateSinceUnixSeconds > now;
        Violation.Unless(!isInFuture, "lag-starts-in-the-past", () => $"at {now}, the record is {StandbyJson.Write(record)}");
    }

    /// <summary>The warning of a failover that the queens had forgotten names all later writes of the former primary.</summary>
    private void NoteAdoptedFailover(WriteLedger ledger, StandbyFailover failover)
    {
        SimImages? images = _world.Names.HolderOf(failover.From)?.Disk.Claims.Images;
        bool isLinked = images?.ByFolder.GetValueOrDefault(ledger.Folder)?.LinkedEpoch == failover.Epoch;
        BigInteger writes = _writesOfCopies.GetValueOrDefault((ledger.Folder, failover.From, failover.Epoch));
        if (isLinked) writes |= images!.LinkedFiles(ledger.Folder)!.Writes;
        ledger.Forget(writes & ~WriteLedger.Before(StatedMoments.Of(failover.BackTo)));
    }

    private void NoteSetback(StandbyRecord record)
    {
        Setbacks++;
        Violation.Unless(Evidence.MayHaveForks, "no-false-alarm", () => StandbyJson.Write(record));
    }

    private void NoteFork(WriteLedger ledger, StandbyRecord record, StandbyFork fork)
    {
        Forks++;

        // A failover of two claims passes over a snapshot whose moment the other claim lacks.
        VolumeBranch[] begun = [.. record.Branches.Where(branch => !branch.IsMount && branch.Base?.Snapshot == fork.BackTo)];
        bool wasPassedOver = record.Partners.Count > 0 && begun.Any(branch => branch.Node == fork.Node);

        // The warning names all writes of that snapshot which came after the common one.
        BigInteger common = fork.BackTo is null ? 0 : ledger.Snapshots[fork.BackTo];
        BigInteger named = ledger.Snapshots[fork.Kept] & ~common;

        // The last transfer before a replacement may reach only the former standby. The warning must then name real writes.
        bool isRetired = begun.Length > 0 && record.Retired.Contains(fork.Node);
        bool wasRetired = begun.Any(branch => _retiredAtStart.Contains((ledger.Folder, branch.Epoch, fork.Node)));
        bool reachedOnlyRetired = (isRetired || wasRetired) && !named.IsZero;
        bool isOfFailover = Failovers > 0 && (wasPassedOver || reachedOnlyRetired);
        Violation.Unless(Evidence.MayHaveForks || Consents > 0 || isOfFailover, "no-false-alarm", () => StandbyJson.Write(record));

        TimeSpan moment = fork.BackTo is null ? TimeSpan.Zero : StatedMoments.Of(fork.BackTo);
        ledger.CheckStatement("the warning standby-fork", moment, ~named);
        if (fork.Kept.Epoch != record.Epoch) CheckNamedCopy(ledger, fork);
        ledger.Forget(~common & Evidence.WritesBeforeRestore(_world.Names.HolderOf(record.Primary)!));
    }

    private void CheckNamedCopy(WriteLedger ledger, StandbyFork fork)
    {
        SimDrone drone = _world.Names.HolderOf(fork.Node)!;
        if (Evidence.HasJustLostData(drone) || drone.Disk.Claims.Images.ByFolder.GetValueOrDefault(ledger.Folder) is not { } image) return;
        BigInteger own = image.Copies.GetValueOrDefault(fork.Kept.Epoch)?.Writes ?? image.KeptCopies.GetValueOrDefault(fork.Kept.Epoch);
        BigInteger later = own & ~ledger.Snapshots[fork.Kept];
        Violation.Unless(fork.HasOwnCopy || later.IsZero, "fork-names-the-best-copy", () => $"{drone} has later writes than {fork.Kept}");
    }

    private void CheckOffer(string folder, StandbyProblem offer, StandbyRecord record)
    {
        // The leader's report of a node may be some seconds old.
        SimDrone? drone = _world.Names.HolderOf(offer.Offer!);
        if (drone is null || Evidence.HasJustLostData(drone) || StatedMoments.Of(offer) is not { } moment) return;
        if (drone.Disk.Claims.Images.ByFolder.GetValueOrDefault(folder) is not { NewestWrites: { } writes } image) return;

        // Partners go on from their last common moment, which the offer names. A later snapshot may be of an undone branch.
        IEnumerable<SnapshotId> whole = image.Snapshots.Where(one => one.Value.IsMarked).Select(one => one.Key);
        SnapshotId? common = whole.Where(snapshot => StatedMoments.Of(snapshot) == moment).MaxBy(snapshot => snapshot.Order);
        if (record.Partners.Count > 0 && common is not null) writes = image.Snapshots[common].Writes;
        LedgerOf(folder).CheckStatement($"the offer \"{offer.Text}\"", moment, writes | Evidence.WritesThatQueensForgot);
    }

    private void NoteEpoch(WriteLedger ledger, StandbyRecord old, StandbyRecord next)
    {
        if (next.LastFailover != old.LastFailover)
        {
            Failovers++;
            BigInteger known = ledger.Snapshots[next.Base!] | Evidence.WritesThatQueensForgot;
            ledger.CheckStatement("the warning standby-failover", StatedMoments.Of(next.LastFailover!.BackTo), known);
            ledger.CheckFailover(next.Primary, known, TimeSpan.FromSeconds(next.MaxLossSeconds));
            ledger.Forget(~ledger.Snapshots[next.Base!]);
        }
        else if (old.Change?.Kind == StandbyChangeKind.Rollback)
        {
            Rollbacks++;
            ledger.Forget(~ledger.Snapshots[next.Base!]);
            ledger.GiveUp(BigInteger.MinusOne);
        }
        else
        {
            Moves++;

            // An idle primary hands over its last snapshot, and so uses its copy without a new draft.
            SimDrone? sender = _world.Names.HolderOf(old.Primary);
            if (sender is not null && next.Final is { } final) Uses(sender, ledger.Folder, ledger.Snapshots[final], old);
        }
    }

    private sealed record Writer(SimDrone Drone, SimContainer Container, string[] Folders, SimFiles[] Files)
    {
        public (BigInteger, BigInteger) Moment => (Files[0].Writes, Files[^1].Writes);
    }
}
