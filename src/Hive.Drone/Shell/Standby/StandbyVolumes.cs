using System.Collections.Concurrent;
using System.Threading.Channels;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>The volumes of the class <c>standby</c> on this node. Without one, its loop only waits.</summary>
internal sealed class StandbyVolumes
{
    /// <summary>With the time that pods get to stop, this stays below the 60 s of the unit.</summary>
    private static readonly TimeSpan HandOverTimeout = TimeSpan.FromSeconds(10), HandOverPoll = TimeSpan.FromMilliseconds(200);

    private readonly ReplicaSite _site;
    private readonly ConcurrentDictionary<string, ReplicaWorker> _workers = new(StringComparer.Ordinal);
    private readonly Channel<bool> _added = Channel.CreateBounded<bool>(1);

    public StandbyVolumes(ReplicaSite site)
    {
        _site = site;
        if (!Directory.Exists(site.Root)) return;
        foreach (string home in Directory.GetDirectories(site.Root)) Open(Path.GetFileName(home));
    }

    public BackgroundLoop Loop => new("standby-volumes", RunAsync);

    public bool IsEmpty => _workers.IsEmpty;

    /// <summary>The volumes that have an image here.</summary>
    public IEnumerable<string> Names => _workers.Where(pair => pair.Value.Replica.Image.Exists).Select(pair => pair.Key);

    /// <summary>The volumes on which a container needs the consent of the queens.</summary>
    public IEnumerable<string> Guarded =>
        _workers.Where(pair => pair.Value.Order?.Record is { IsEnded: false }).Select(pair => pair.Key).Union(Names);

    /// <summary>Adds the class to the volumes of a drone.</summary>
    public static StandbyVolumes Attach(VolumeKeeper volumes, DroneLoop loop, DroneChannel channel, IQueenLink link, DroneOptions options)
    {
        ClaimFolders folders = volumes.Folders;
        var site = new ReplicaSite(options.NodeName, options.DataDirectory, folders, new ReplicaPeers(channel), options.Clock, options.Log)
        {
            // Before its first session, the loop may not have shown its pods yet.
            IsHeld = folder => !loop.Session.Current.IsGranted || volumes.Holders.OfFolder(folder) is not null,
        };
        folders.Standby = new StandbyVolumes(site);
        folders.Gate = new StandbyGate(folders.Standby, folders, volumes.Holders, link, options.Clock);
        return folders.Standby;
    }

    public ReplicaWorker? Find(string name) => _workers.GetValueOrDefault(name);

    /// <summary>Passes the leader's orders on, and returns the newest reports. It does not wait for the work.</summary>
    public async Task<ReplicaAnswer> FollowAsync(ReplicaOrder[] orders, CancellationToken cancellation)
    {
        Dictionary<string, ReplicaReport> reports = [];
        foreach (ReplicaOrder order in orders)
        {
            Invariant.Check(LocalStorage.IsFolderName(order.Folder));
            ReplicaWorker worker = Find(order.Folder) ?? Open(order.Folder);
            worker.Offer(order);
            if (worker.Order is null) reports[order.Folder] = new ReplicaReport { Snapshots = [], HasImage = worker.Replica.Image.Exists };
            else if (worker.Replica.Report is { } report) reports[order.Folder] = report;
        }
        return new ReplicaAnswer(reports, _site.Folders.FreeBytes, await BtrfsPrograms.FindLackAsync(cancellation));
    }

    /// <summary>Sends the last writes before the machine shuts down. Call it after the pods have stopped.</summary>
    public async Task HandOverAsync()
    {
        long began = _site.Clock.GetTimestamp();
        foreach (ReplicaWorker worker in _workers.Values) worker.Wake();
        while (_workers.Values.Any(MayStillMove) && _site.Clock.GetElapsedTime(began) < HandOverTimeout)
        {
            await Task.Delay(HandOverPoll, _site.Clock);
        }
    }

    private static bool MayStillMove(ReplicaWorker worker) => worker.Replica.Report is { IsServing: true, Record.HasCopy: true };

    private ReplicaWorker Open(string name)
    {
        ReplicaWorker worker = _workers.GetOrAdd(name, new ReplicaWorker(new Replica(name, _site), _site));
        _added.Writer.TryWrite(true);
        return worker;
    }

    private async Task RunAsync(LoopRun run)
    {
        Dictionary<ReplicaWorker, Task> running = [];
        try
        {
            while (true)
            {
                foreach (ReplicaWorker worker in _workers.Values.Where(worker => !running.ContainsKey(worker)))
                {
                    running[worker] = Task.Run(() => worker.RunAsync(run.Cancellation), run.Cancellation);
                }
                Task added = _added.Reader.ReadAsync(run.Cancellation).AsTask();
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
