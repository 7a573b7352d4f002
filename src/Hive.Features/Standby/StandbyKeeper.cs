using Hive.Api;
using Hive.Api.Authentication;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Objects.Contracts;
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

    private readonly ObjectServer _server;
    private readonly Term _term;
    private readonly LoopRun _run;
    private readonly ReplicaSurvey _survey;
    private readonly StandbyMemory _memory;
    private readonly WakeSignal _wake = new();
    private int _shortRoundsLeft;

    public StandbyKeeper(ObjectServer server, Term term, LoopRun run)
    {
        (_server, _term, _run) = (server, term, run);
        _survey = new ReplicaSurvey(server.Dialer, server.Options.Time);
        _memory = new StandbyMemory(server.Storage, _survey);
    }

    /// <summary>Runs until the term is lost.</summary>
    public async Task LeadAsync()
    {
        while (true)
        {
            await AwaitUseAsync();
            while (await TryRoundAsync())
            {
                await _run.PauseAsync(_shortRoundsLeft > 0 ? ShortPeriod : Period);
                _shortRoundsLeft = Math.Max(0, _shortRoundsLeft - 1);
            }
        }
    }

    private async Task AwaitUseAsync()
    {
        while (true)
        {
            using Watcher claims = Watch<PersistentVolumeClaim>(), volumes = Watch<PersistentVolume>(), classes = Watch<StorageClass>();
            if (new StandbyCluster(_server.Storage, _server.Storage.Local).UsesClass) return;
            await _run.PauseAsync(Period);
            await _run.IdleAsync(_wake.WaitAsync(_run.Cancellation));
        }
    }

    private Watcher Watch<T>() where T : HiveObject
    {
        byte[] prefix = KeySpace.Bytes(ObjectStorage.PrefixOf(KindOf<T>.Definition, ""));
        Watcher watcher = _server.Queen.Store.Watches.Open(new WatchQuery(prefix, KeySpace.End(prefix)), _wake.Set);
        while (watcher.TryTake(1 << 20, out _))
        {
            // A watcher signals only after it was found empty.
        }
        return watcher;
    }

    /// <summary>Returns false if the class is no longer in use.</summary>
    private async Task<bool> TryRoundAsync()
    {
        if (!(await _server.Store.FreshAsync(_run.Cancellation)).TryGet(out StoreSnapshot? at, out _)) return true;
        var cluster = new StandbyCluster(_server.Storage, at);
        if (!cluster.UsesClass) return false;

        _memory.Observe(cluster, _server.Options.Time.GetElapsedTime(0));
        IReadOnlyDictionary<string, ReplicaAnswer> answers = await _survey.RunAsync(cluster, _run.Cancellation);
        foreach (UsedVolume[] volumes in VolumeUsers.Group(cluster.Volumes))
        {
            VolumeGroup group = _memory.Describe(cluster, volumes, answers);
            if (Decide(volumes, group) is { } records) await RecordAsync(cluster, volumes, records);
            else await StopPodsAsync(volumes, group);
        }
        foreach ((string node, ReplicaAnswer answer) in answers) await LabelAsync(cluster, cluster.Nodes[node], answer.Problem);
        return true;
    }

    /// <summary>Returns the next record of each volume, or null if none changes. A volume that is local again gets null.</summary>
    private StandbyRecord?[]? Decide(UsedVolume[] volumes, VolumeGroup group)
    {
        StandbyRecord?[] records = [.. volumes.Zip(group.Volumes, FollowObjects)];
        bool hasChanged = records.Zip(volumes).Any(pair => !ReferenceEquals(pair.First, pair.Second.Record));
        return hasChanged ? records : PrimaryPlanner.Plan(group);
    }

    private StandbyRecord? FollowObjects(UsedVolume volume, VolumeStanding standing)
    {
        StandbyRecord record = volume.Record;
        RolloutWatch rollouts = _memory.RolloutsOf(volume);
        rollouts.Reported(standing.NewestOn(record.Primary));
        if (PrimaryPlanner.IsFinished(standing)) return null;

        // A restore of the node has loaded a backup elsewhere.
        if (LocalStorage.NodeOf(volume.Volume) is { } node && node != record.Primary)
        {
            return Epochs.FromFolder(record with { IsUnconfirmed = false, Serial = record.Serial + StandbyLimits.SerialGap }, node);
        }
        return rollouts.Complete(record) ?? record;
    }

    private async Task RecordAsync(StandbyCluster cluster, UsedVolume[] volumes, StandbyRecord?[] records)
    {
        var writes = new StandbyWrites(_server.Storage, cluster);
        foreach ((UsedVolume volume, StandbyRecord? next) in volumes.Zip(records)) writes.Record(volume.Volume, volume.Record, next);
        if (!await TryCommitAsync(writes)) return;

        foreach ((UsedVolume volume, StandbyRecord? next) in volumes.Zip(records))
        {
            if (next is null || (next.Epoch, next.Standby) == (volume.Record.Epoch, volume.Record.Standby)) continue;
            RolesChanged(_server.Log, volume.Volume.Name, next.Epoch, next.Primary, next.Standby);
        }
    }

    private async Task StopPodsAsync(UsedVolume[] volumes, VolumeGroup group)
    {
        WriteIntent intent = WriteIntent.OfServer(Binder, "hive-volumes") with { Term = _term };
        IEnumerable<Pod> pods = volumes.Zip(group.Volumes)
            .SelectMany(pair => pair.First.Pods.Where(pod => VolumeUsers.MustStop(pod, pair.Second)));
        foreach (Pod pod in pods.DistinctBy(pod => pod.Metadata.Uid))
        {
            bool isDead = _memory.IsFenced(pod.Spec.NodeName);
            if (pod.Metadata.DeletionTimestamp is not null && !isDead) continue;
            var options = new DeleteOptions { Preconditions = new() { Uid = pod.Metadata.Uid }, GracePeriodSeconds = isDead ? 0 : null };
            var deleted = await _server.Remover.DeleteAsync(
                KindOf<Pod>.Definition, pod.Namespace, pod.Name, options, intent, _run.Cancellation);
            _run.FailIfRefused(deleted.Error);
        }
    }

    /// <summary>No node gets the label before all queens know the class, and no volume is made without the label.</summary>
    private async Task LabelAsync(StandbyCluster cluster, Node node, string? problem)
    {
        if (_server.Queen.Status.Level < FormatLevel.Sessions && !StandbyStorage.CanHold(node))
        {
            problem ??= "not every queen has run this release";
        }
        bool isShown = StandbyStorage.CanHold(node) == problem is null;
        if (isShown && node.Metadata.Annotations.Get(StandbyStorage.NodeProblem) == problem) return;

        var writes = new StandbyWrites(_server.Storage, cluster);
        writes.Label(node, problem);
        if (!await TryCommitAsync(writes)) _survey.Forget(node.Name);
    }

    private async Task<bool> TryCommitAsync(StandbyWrites writes)
    {
        _shortRoundsLeft = ShortRounds;
        var written = ObjectWriter.Committed(await _server.Store.InTerm(_term).MutateAsync(writes.Command, _run.Cancellation));
        _run.FailIfRefused(written.Error);
        return written.TryGet(out Revision? revision, out _) && revision is not null;
    }

    [LoggerMessage(Level = LogLevel.Information,
        Message = "Volume {Volume} is in epoch {Epoch}, with the primary {Primary} and the standby {Standby}")]
    private static partial void RolesChanged(ILogger log, string volume, long epoch, string primary, string? standby);
}
