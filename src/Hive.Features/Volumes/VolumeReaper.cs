using Hive.Api.Callers;
using Hive.Api.Drones;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Features.Volumes;

/// <summary>Asks a drone to remove the folder of a volume. The problem is null if it has done so.</summary>
internal delegate Task<(bool HasAnswered, string? Problem)> FolderRemoval(
    DroneAddress drone, string folder, CancellationToken cancellation);

/// <summary>Has the drones remove the folders of expired <see cref="DeletedVolume"/>s, and then deletes their records.</summary>
internal sealed partial class VolumeReaper(
    IQueen queen, ObjectStorage storage, StoreClient store, ObjectRemover remover, FolderRemoval remove, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(30), ShortestPause = TimeSpan.FromSeconds(1);

    /// <summary>A drone that takes longer goes on, and answers a later request.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private static WriteIntent Intent => WriteIntent.OfServer(
        new Caller("system:serviceaccount:kube-system:persistent-volume-binder", [Caller.Masters]), "hive-volumes");

    private readonly WakeSignal _wake = new();

    /// <summary>The last failure of each node, so that the log has it once.</summary>
    private readonly Dictionary<string, string> _problems = new(StringComparer.Ordinal);

    /// <summary>Runs until the term is lost.</summary>
    public async Task LeadAsync(Term term, LoopRun run)
    {
        byte[] prefix = KeySpace.Bytes(ObjectStorage.KeyOf(KindOf<ConfigMap>.Definition, DeletedVolume.Namespace, DeletedVolume.Prefix));
        using Watcher records = queen.Store.Watches.Open(new WatchQuery(prefix, KeySpace.End(prefix)), _wake.Set);
        while (true)
        {
            while (records.TryTake(1 << 20, out _))
            {
                // The current records are read from the store below.
            }
            await ReapAsync(term, run);
            await Task.Delay(ShortestPause, time, run.Cancellation);
            await run.IdleAsync(_wake.WaitAsync(LookAgainAfter, run.Cancellation));
        }
    }

    /// <summary>Tries each expired volume once.</summary>
    public async Task ReapAsync(Term term, LoopRun run)
    {
        DeletedVolume[] expired = [.. storage.Scan<ConfigMap>(storage.Local, DeletedVolume.Namespace).Select(DeletedVolume.Of)
            .OfType<DeletedVolume>().Where(deleted => deleted.IsExpired)];
        var silent = new HashSet<string>(StringComparer.Ordinal);
        foreach (DeletedVolume deleted in expired.Where(deleted => !silent.Contains(deleted.Node)))
        {
            if (!await TryReapAsync(deleted, term, run)) silent.Add(deleted.Node);
        }
    }

    /// <summary>False if the node does not answer.</summary>
    private async Task<bool> TryReapAsync(DeletedVolume deleted, Term term, LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out _)) return false;
        if (storage.Find<ConfigMap>(at, DeletedVolume.Namespace, deleted.Record.Name)?.Value.Metadata.Uid != deleted.Record.Metadata.Uid
            || storage.Scan<PersistentVolume>(at, "").Any(volume => VolumeEndpoint.Uses(volume, deleted.Folder, deleted.Node)))
        {
            return true;
        }
        await RemoveReplicasAsync(deleted, at, cancellation);
        // If a deleted node comes back, its folder is listed as left behind.
        if (storage.Find<Node>(at, "", deleted.Node)?.Value is { } node)
        {
            if (node.Status.Conditions.Find(NodeConditionType.Ready)?.Status is null or ConditionStatus.Unknown
                || DroneAddress.Of(node) is not { } drone)
            {
                return false;
            }
            (bool hasAnswered, string? problem) = await remove(drone, deleted.Folder, cancellation);
            if (problem is not null)
            {
                Report(deleted.Node, problem);
                if (hasAnswered) run.Fail($"an expired volume stays on {deleted.Node}: {problem}");
                return hasAnswered;
            }
        }
        var options = new DeleteOptions { Preconditions = new() { Uid = deleted.Record.Metadata.Uid } };
        // After a failure the record stays, and the next round handles it.
        WriteIntent intent = Intent with { Term = term };
        var removed = await remover.DeleteAsync(
            KindOf<ConfigMap>.Definition, DeletedVolume.Namespace, deleted.Record.Name, options, intent, cancellation);
        run.FailIfRefused(removed.Error);
        return true;
    }

    /// <summary>Removes the other images of a volume of the class <c>standby</c>. One on a silent node is left behind.</summary>
    private async Task RemoveReplicasAsync(DeletedVolume deleted, StoreSnapshot at, CancellationToken cancellation)
    {
        if (StandbyStorage.RecordOf(deleted.ReadVolume()) is not { } record) return;
        if (storage.Scan<PersistentVolume>(at, "").Any(volume => LocalStorage.FolderOf(volume) == deleted.Folder)) return;
        foreach (string name in record.Nodes.Where(name => name != deleted.Node && Sessions.Find(at, name) is not null))
        {
            if (storage.Find<Node>(at, "", name)?.Value is not { } node || DroneAddress.Of(node) is not { } drone) continue;
            (_, string? problem) = await remove(drone, deleted.Folder, cancellation);
            if (problem is not null) Report(name, problem);
        }
    }

    public static FolderRemoval Through(DroneDialer dialer) =>
        (drone, folder, cancellation) => RemoveAsync(dialer, drone, folder, cancellation);

    private static async Task<(bool HasAnswered, string? Problem)> RemoveAsync(
        DroneDialer dialer, DroneAddress drone, string folder, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        try
        {
            using HttpResponseMessage answer =
                await dialer.SendAsync(HttpMethod.Delete, drone, $"/volumes/{Uri.EscapeDataString(folder)}", null, limit.Token);
            return (true, answer.IsSuccessStatusCode ? null : await PodLocator.WordsAsync(answer, limit.Token));
        }
        catch (Exception failed) when (!cancellation.IsCancellationRequested
            && failed is HttpRequestException or IOException or OperationCanceledException)
        {
            return (false, failed.GetBaseException().Message);
        }
    }

    private void Report(string node, string problem)
    {
        if (_problems.GetValueOrDefault(node) == problem) return;
        _problems[node] = problem;
        VolumeStays(log, node, problem);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "An expired volume stays on node {Node} for now: {Problem}")]
    private static partial void VolumeStays(ILogger log, string node, string problem);
}
