using System.Collections.Immutable;
using System.Threading.Channels;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>The volumes of the class <c>standby</c> on this node. Without one, its loop only waits.</summary>
internal sealed class StandbyVolumes : IStandbyFolders
{
    /// <summary>With the time that pods get to stop, this stays below the 60 s of the unit.</summary>
    private static readonly TimeSpan HandOverTimeout = TimeSpan.FromSeconds(10), HandOverPoll = TimeSpan.FromMilliseconds(200);

    /// <summary>A running transfer may also use the time that the pods have left. This counts from the start of the shutdown.</summary>
    private static readonly TimeSpan LastTransferTimeout = TimeSpan.FromSeconds(55);

    private readonly ReplicaSite _site;
    private readonly Channel<bool> _added = Channel.CreateBounded<bool>(1);
    private readonly Lock _gate = new();
    private readonly long _process;
    private volatile ImmutableSortedDictionary<string, ReplicaWorker> _workers =
        ImmutableSortedDictionary.Create<string, ReplicaWorker>(StringComparer.Ordinal);

    public StandbyVolumes(ReplicaSite site)
    {
        _site = site;
        _process = site.Clock.GetUtcNow().UtcTicks;
        foreach (string name in site.Host.Names()) Open(name);
    }

    public BackgroundLoop Loop => new("standby-volumes", RunAsync);

    public bool IsEmpty => _workers.IsEmpty;

    /// <summary>The volumes that have an image here.</summary>
    public IEnumerable<string> Names => _workers.Where(pair => pair.Value.Replica.Store.HasImage).Select(pair => pair.Key);

    /// <summary>The volumes on which a container needs the consent of the queens.</summary>
    public IEnumerable<string> Guarded =>
        _workers.Where(pair => pair.Value.Order?.Record is { IsEnded: false }).Select(pair => pair.Key).Union(Names);

    /// <summary>Adds the class to the volumes of a drone.</summary>
    public static StandbyVolumes Attach(VolumeKeeper volumes, DroneLoop loop, DroneChannel channel, IQueenLink link, DroneOptions options)
    {
        ClaimFolders folders = volumes.Folders;
        var host = new BtrfsHost(options.DataDirectory, folders, options.Clock);
        ReplicaSite site = SiteOf(host, new ReplicaPeers(channel), loop, volumes.Holders, options);
        var standby = new StandbyVolumes(site);
        folders.Standby = standby;
        folders.Gate = new StandbyGate(standby, folders, volumes.Holders, link, options.Clock);
        return standby;
    }

    public static ReplicaSite SiteOf(IReplicaHost host, IReplicaPeers peers, DroneLoop loop, ClaimHolders holders, DroneOptions options) =>
        new(options.NodeName, host, peers, options.Clock, options.Log)
        {
            // Before its first session, the loop may not have shown its pods yet.
            IsHeld = folder => !loop.Session.Current.IsGranted || holders.OfFolder(folder) is not null,
            CountSessions = () => loop.Session.Current.Grants,
        };

    public ReplicaWorker? Find(string name) => _workers.TryGetValue(name, out ReplicaWorker? worker) ? worker : null;

    public bool IsLinked(string name) => Find(name)?.Replica.Store.IsLinked == true;

    /// <summary>Finds the volume whose image has the kept files of this name. Returns null if none has.</summary>
    public IReplicaStore? FindKeeper(string folder)
    {
        if (!StandbyStorage.IsKeptFolder(folder)) return null;
        return _workers.Values.Select(worker => worker.Replica.Store).FirstOrDefault(store => store.KeepsInImage(folder));
    }

    public long ChargedBytesOf(string name) => Find(name)?.Replica.Store.ChargedBytes ?? 0;

    /// <summary>Passes the leader's orders on, and returns the newest reports. It does not wait for the work.</summary>
    public async Task<ReplicaAnswer> FollowAsync(ReplicaOrder[] orders, bool showsIdleCopies, CancellationToken cancellation)
    {
        Invariant.Check(orders.All(order => LocalStorage.IsFolderName(order.Folder)));
        foreach (ReplicaOrder order in orders) Open(order.Folder).Offer(order);

        HashSet<string> ordered = [.. orders.Select(order => order.Folder)];
        Dictionary<string, ReplicaReport> reports = [];
        foreach ((string name, ReplicaWorker worker) in _workers)
        {
            ReplicaReport? report = worker.Order is null ? ReportWithoutRecord(worker.Replica.Store) : worker.Replica.Report;
            if (report is null) continue;
            bool isAskedFor = showsIdleCopies || ordered.Contains(name);

            // The leader asks for idle copies only once, and a starting drone has no report of its images yet.
            bool awaitsFirstOrder = report.HasImage && worker.Order is { IsRemembered: true };
            if (isAskedFor || awaitsFirstOrder || !report.IsIdle) reports[name] = report;
        }
        string? lack = await _site.Host.FindLackAsync(cancellation);
        return new ReplicaAnswer(reports, _site.Host.FreeBytes, lack) { Process = _process };
    }

    public async Task<bool> TryLendAsync(
        string[] folders, bool mayPause, Func<Dictionary<string, string>, Task> read, CancellationToken cancellation)
    {
        Replica?[] replicas = [.. folders.Distinct().Select(folder => Find(Path.GetFileName(folder))?.Replica)];
        if (replicas.Length == 0 || !replicas.All(replica => replica?.Report is { IsServing: true })) return false;

        SnapshotDraft[] drafts = [.. replicas.Select(replica => new SnapshotDraft(replica!.Store, ReplicaDisk.NewScratchName()))];
        try
        {
            await CommonMoment.TakeAsync(_site.Host, drafts, mayPause, cancellation);
        }
        catch (VolumeException failure)
        {
            _site.Log.ReplicaFails(folders[0], failure.Message);
            return false;
        }
        try
        {
            await read(drafts.ToDictionary(draft => draft.Store.Folder, draft => draft.Store.FilesOf(draft.Name)));
            return true;
        }
        finally
        {
            await CommonMoment.DiscardAsync(drafts);
        }
    }

    public void NoteFailedRead(string name) => Find(name)?.Replica.NoteFailedRead();

    /// <summary>Does this class's part when a user removes a folder.</summary>
    public Task RemoveAsync(string name)
    {
        if (FindKeeper(name) is { } keeper) return keeper.DeleteKeptAsync(name);
        if (Find(name) is not { } worker) return Task.CompletedTask;
        IReplicaStore store = worker.Replica.Store;

        // A plain folder is other data than an image beside it, and each needs its own request.
        if (store.HasPlainFolder && store.HasImage) return Task.CompletedTask;

        // A restored cluster learns from this order that the volume has left the class.
        bool isWitness = store.Order is { Record.IsEnded: true } && !store.HasImage;
        return isWitness ? Task.CompletedTask : worker.RemoveAsync();
    }

    /// <summary>Waits until the pods have stopped for a shutdown of the machine, and sends their last writes.</summary>
    public async Task HandOverAsync(Task podsStop)
    {
        long shutdownBegan = _site.Clock.GetTimestamp();
        await podsStop;
        long began = _site.Clock.GetTimestamp();
        foreach (ReplicaWorker worker in _workers.Values) worker.Wake();
        while (true)
        {
            ReplicaWorker[] left = [.. _workers.Values.Where(IsPrimaryWithCopy)];
            bool awaitsLeader = left.Length > 0 && _site.Clock.GetElapsedTime(began) < HandOverTimeout;
            bool awaitsTransfer = left.Any(IsCatchingUp) && _site.Clock.GetElapsedTime(shutdownBegan) < LastTransferTimeout;
            if (!awaitsLeader && !awaitsTransfer) return;
            await Task.Delay(HandOverPoll, _site.Clock);
        }
    }

    private static ReplicaReport ReportWithoutRecord(IReplicaStore store) =>
        new() { Snapshots = [], HasImage = store.HasImage, HasFolder = store.HasPlainFolder, IsIdle = true };

    /// <summary>The record may not know yet of a copy that the standby has just confirmed.</summary>
    private static bool IsPrimaryWithCopy(ReplicaWorker worker) =>
        worker.Replica.Report is { IsServing: true } and ({ Record.HasCopy: true } or { Protected: not null });

    private static bool IsCatchingUp(ReplicaWorker worker) => worker.Order?.Peer is not null
        && worker.Replica.Report is { LagSeconds: > StandbyLimits.IdleLagSeconds, Problem: null, TransferProblem: null };

    private ReplicaWorker Open(string name)
    {
        lock (_gate)
        {
            if (Find(name) is { } known) return known;
            var worker = new ReplicaWorker(name, _site, _site.Host.Open(name), Find);
            _workers = _workers.Add(name, worker);
            _added.Writer.TryWrite(true);
            return worker;
        }
    }

    private async Task AwaitAddedAsync(CancellationToken cancellation) => await _added.Reader.ReadAsync(cancellation);

    public async Task RunAsync(LoopRun run)
    {
        Dictionary<ReplicaWorker, Task> running = [];
        try
        {
            while (true)
            {
                foreach (ReplicaWorker worker in _workers.Values.Where(worker => !running.ContainsKey(worker)))
                {
                    running[worker] = worker.RunAsync(run.Cancellation);
                }
                Task added = AwaitAddedAsync(run.Cancellation);
                await run.IdleAsync(Task.WhenAny(running.Values.Append(added)).Unwrap());
            }
        }
        finally
        {
            await run.CancelAsync();
            await Task.WhenAll(running.Values).IgnoreFailure();
        }
    }
}
