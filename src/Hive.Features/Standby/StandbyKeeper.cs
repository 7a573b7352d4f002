using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Standby;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Features.Standby;

/// <summary>The leader's loop for the class <c>standby</c>, in one term. It sleeps while no claim has the class.</summary>
internal sealed partial class StandbyKeeper
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>After a change, pods usually wait for the next ones. So some rounds follow each other faster.</summary>
    private static readonly TimeSpan ShortPeriod = TimeSpan.FromMilliseconds(250);
    private const int ShortRounds = 12;

    private static readonly Caller Binder = new("system:serviceaccount:kube-system:persistent-volume-binder", [Caller.Masters]);

    private readonly StandbyServices _services;
    private readonly Term _term;
    private readonly LoopRun _run;
    private readonly ReplicaSurvey _survey;
    private readonly StandbyMemory _memory;
    private readonly WakeSignal _wake = new();
    private int _shortRoundsLeft;

    public StandbyKeeper(StandbyServices services, Term term, LoopRun run)
    {
        (_services, _term, _run) = (services, term, run);
        _survey = new ReplicaSurvey(services.Drones, services.Time);
        _memory = new StandbyMemory(services.Storage, _survey, services.Mutant);
    }

    /// <summary>The time until the next round.</summary>
    public TimeSpan Pause => _shortRoundsLeft > 0 ? ShortPeriod : Period;

    /// <summary>Runs until the term is lost.</summary>
    public async Task LeadAsync()
    {
        while (true)
        {
            await AwaitUseAsync();
            while (await TryRoundAsync()) await _run.PauseAsync(Pause);
        }
    }

    private async Task AwaitUseAsync()
    {
        while (true)
        {
            using Watcher claims = Watch<PersistentVolumeClaim>(), volumes = Watch<PersistentVolume>(), classes = Watch<StorageClass>();
            if (new StandbyCluster(_services.Storage, _services.Storage.Local).UsesClass) return;
            await _run.PauseAsync(Period);
            await _run.IdleAsync(_wake.WaitAsync(_run.Cancellation));
        }
    }

    private Watcher Watch<T>() where T : HiveObject
    {
        byte[] prefix = KeySpace.Bytes(ObjectStorage.PrefixOf(KindOf<T>.Definition, ""));
        Watcher watcher = _services.Queen.Store.Watches.Open(new WatchQuery(prefix, KeySpace.End(prefix)), _wake.Set);
        while (watcher.TryTake(1 << 20, out _))
        {
            // A watcher signals only after it was found empty.
        }
        return watcher;
    }

    /// <summary>Returns false if the class is no longer in use.</summary>
    public async Task<bool> TryRoundAsync()
    {
        _shortRoundsLeft = Math.Max(0, _shortRoundsLeft - 1);

        // A deposed leader may read an old state. Its writes fail then, and the drones ignore its orders.
        var cluster = new StandbyCluster(_services.Storage, _services.Storage.Local);
        Stamp time = _services.Queen.Now;
        if (!cluster.UsesClass) return false;

        _memory.Observe(cluster, _services.Time.GetElapsedTime(0));
        await _survey.RunAsync(cluster, _run.Cancellation);
        foreach (UsedVolume[] volumes in VolumeUsers.Group(cluster.Volumes))
        {
            VolumeGroup group = _memory.Describe(cluster, volumes, time);
            UsedVolume[] finished = [.. volumes.Where((_, at) => PrimaryPlanner.IsFinished(group.Volumes[at]))];
            if (finished.Length > 0) await MakeLocalAsync(cluster, finished);
            else if (Decide(volumes, group) is { } records) await RecordAsync(cluster, volumes, records);
            else await StopPodsAsync(volumes, group);
        }
        foreach (Node node in cluster.Nodes.Values)
        {
            if (_survey.AnswerOf(node.Name) is { } answer) await LabelAsync(cluster, node, answer.Problem);
        }
        return true;
    }

    /// <summary>Returns the next record of each volume, or null if none changes.</summary>
    private StandbyRecord[]? Decide(UsedVolume[] volumes, VolumeGroup group)
    {
        StandbyRecord[] records = [.. volumes.Zip(group.Volumes, FollowObjects)];
        bool hasChanged = records.Zip(volumes).Any(pair => !ReferenceEquals(pair.First, pair.Second.Record));
        return hasChanged ? records : PrimaryPlanner.Plan(group);
    }

    private StandbyRecord FollowObjects(UsedVolume volume, VolumeStanding standing)
    {
        StandbyRecord record = volume.Record;
        RolloutWatch rollouts = _memory.RolloutsOf(volume);
        rollouts.Reported(standing.NewestOn(record.Primary));

        // A restore of the node has loaded a backup elsewhere.
        if (LocalStorage.NodeOf(volume.Volume) is { } node && node != record.Primary)
        {
            return Epochs.FromFolder(record with { IsUnconfirmed = false, Serial = record.Serial + StandbyLimits.SerialGap }, node);
        }
        return RestoreRules.Recall(record, _survey.HoldersOf(volume.Folder)) ?? rollouts.Complete(record) ?? record;
    }

    private async Task RecordAsync(StandbyCluster cluster, UsedVolume[] volumes, StandbyRecord[] records)
    {
        var writes = new StandbyWrites(_services, cluster);
        foreach ((UsedVolume volume, StandbyRecord next) in volumes.Zip(records)) writes.Record(volume.Volume, volume.Record, next);

        // No pod waits for the position that a busy volume has reached.
        bool isUrgent = volumes.Zip(records).Any(pair => pair.Second.Serial != pair.First.Record.Serial || !pair.Second.IsSettled);
        if (!await TryCommitAsync(writes, isUrgent)) return;

        foreach ((UsedVolume volume, StandbyRecord next) in volumes.Zip(records))
        {
            if ((next.Epoch, next.Standby) == (volume.Record.Epoch, volume.Record.Standby)) continue;
            RolesChanged(_services.Log, volume.Volume.Name, next.Epoch, next.Primary, next.Standby);
        }
    }

    private async Task MakeLocalAsync(StandbyCluster cluster, UsedVolume[] volumes)
    {
        var writes = new StandbyWrites(_services, cluster);
        foreach (UsedVolume volume in volumes) writes.Record(volume.Volume, volume.Record, next: null);
        await TryCommitAsync(writes);
    }

    private async Task StopPodsAsync(UsedVolume[] volumes, VolumeGroup group)
    {
        WriteIntent intent = WriteIntent.OfServer(Binder, "hive-volumes") with { Term = _term };
        IEnumerable<Pod> pods = volumes.Zip(group.Volumes)
            .SelectMany(pair => pair.First.Pods.Where(pod => VolumeUsers.MustStop(pod, pair.Second, group)));
        foreach (Pod pod in pods.DistinctBy(pod => pod.Metadata.Uid))
        {
            bool isDead = _memory.IsFenced(pod.Spec.NodeName);
            if (pod.Metadata.DeletionTimestamp is not null && !isDead) continue;
            var options = new DeleteOptions { Preconditions = new() { Uid = pod.Metadata.Uid }, GracePeriodSeconds = isDead ? 0 : null };
            var deleted = await _services.Remover.DeleteAsync(
                KindOf<Pod>.Definition, pod.Namespace, pod.Name, options, intent, _run.Cancellation);
            _run.FailIfRefused(deleted.Error);
        }
    }

    /// <summary>No node gets the label before all queens know the class, and no volume is made without the label.</summary>
    private async Task LabelAsync(StandbyCluster cluster, Node node, string? problem)
    {
        if (_services.Queen.Status.ReachedLevel < FormatLevel.Sessions && !StandbyStorage.CanHold(node))
        {
            problem ??= "not every queen has run this release";
        }
        bool canHold = problem is null;
        bool isShown = StandbyStorage.CanHold(node) == canHold;
        if (isShown && node.Metadata.Annotations.Get(StandbyStorage.NodeProblem) == problem) return;

        var writes = new StandbyWrites(_services, cluster);
        writes.Label(node, problem);
        await TryCommitAsync(writes);
    }

    private async Task<bool> TryCommitAsync(StandbyWrites writes, bool isUrgent = true)
    {
        if (isUrgent) _shortRoundsLeft = ShortRounds;
        var written = ObjectWriter.Committed(await _services.Store.InTerm(_term).MutateAsync(writes.Command, _run.Cancellation));
        _run.FailIfRefused(written.Error);
        return written.TryGet(out Revision? revision, out _) && revision is not null;
    }

    [LoggerMessage(Level = LogLevel.Information,
        Message = "Volume {Volume} is in epoch {Epoch}, with the primary {Primary} and the standby {Standby}")]
    private static partial void RolesChanged(ILogger log, string volume, long epoch, string primary, string? standby);
}
