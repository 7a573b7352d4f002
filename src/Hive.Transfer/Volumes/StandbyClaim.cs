using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Transfer.Volumes;

/// <summary>
/// Writes a user's request into the record of a claim of the class <c>standby</c>. The leader carries it
/// out, also if the command is interrupted. Each method may throw <see cref="VolumeFailure"/>.
/// </summary>
internal sealed class StandbyClaim(KubernetesClient client, string space, string name, IReporter reporter, CancellationToken cancellation)
{
    public string Name => name;

    public string Namespace => space;

    public IReporter Reporter => reporter;

    public VolumeObjects Objects { get; } = new(client, cancellation);

    public async Task<(PersistentVolumeClaim Claim, PersistentVolume Volume)> ReadAsync()
    {
        PersistentVolumeClaim claim = await Objects.GetAsync<PersistentVolumeClaim>(space, name);
        return (claim, await Objects.VolumeOfAsync(claim) ?? throw new VolumeFailure($"the claim {name} has no volume yet"));
    }

    public async Task<StandbyRecord> ReadRecordAsync() => RecordOf((await ReadAsync()).Volume);

    /// <summary>Finds the claims that share their moments with this one.</summary>
    public async Task<StandbyClaim[]> FindPartnersAsync(StandbyRecord record)
    {
        PersistentVolume[] volumes = record.Partners.Count > 0 ? await Objects.ListAsync<PersistentVolume>() : [];
        return
        [
            .. from volume in volumes
               where record.Partners.Contains(LocalStorage.FolderOf(volume) ?? "") && volume.Status.Phase == PersistentVolumePhase.Bound
               select new StandbyClaim(client, space, volume.Spec.ClaimRef!.Name, reporter, cancellation),
        ];
    }

    public async Task<FolderFacts> DescribeAsync() => await NodeFolder.Of(client, (await ReadAsync()).Volume).DescribeAsync(cancellation);

    /// <summary>Returns what a node has of the volume, and why it cannot hold such volumes. Each may be null.</summary>
    public async Task<(ReplicaReport? Report, string? Lack)> AskAsync(string node)
    {
        NodeFolder folder = NodeFolder.Of(client, (await ReadAsync()).Volume) with { Node = node };
        ApiAnswer answer = await client.GetAsync(folder.Path + "/replica", cancellation);
        if (answer.Code == 405) return (null, "its drone has an earlier release; upgrade it");
        JsonObject told = VolumeObjects.Demand(answer);
        return (FolderFacts.ReplicaOf(told), (string?)told["lack"]);
    }

    public Task<StandbyRecord> UpdateAsync(Func<StandbyRecord, StandbyRecord> change) => WriteAsync(volume => change(RecordOf(volume)));

    public async Task<StandbyRecord> WriteAsync(Func<PersistentVolume, StandbyRecord> make)
    {
        while (true)
        {
            (_, PersistentVolume volume) = await ReadAsync();
            StandbyRecord next = make(volume);
            if (await Objects.TryAnnotateUnchangedAsync(volume, (StandbyStorage.Annotation, StandbyJson.Write(next)))) return next;
        }
    }

    /// <summary>Returns the record, unless other work on the volume is unfinished.</summary>
    public StandbyRecord DemandSettled(StandbyRecord record)
    {
        string? obstacle = record.Problem is { StopsPods: true } problem ? $"waits: {problem.Text}" : record.ObstacleOn(record.Primary);
        return obstacle is null ? record : throw new VolumeFailure($"the claim {name} {obstacle}");
    }

    /// <summary>Checks that deleting the claim's pods deletes no data.</summary>
    public async Task CheckPodsAsync()
    {
        (PersistentVolumeClaim claim, _) = await ReadAsync();
        if (claim.Metadata.DeletionTimestamp is not null || claim.Metadata.OwnerReferences.Any(owner => owner.Kind == "Pod"))
        {
            throw new VolumeFailure($"the claim {name} would be deleted with its pod; `hive volume save` can keep its data");
        }
        await new MovingPods(client, reporter, cancellation).CheckOwnedClaimsAsync(claim);
    }

    /// <summary>Waits for the leader, without a limit. It replaces the pods that the leader leaves alone, and tells problems.</summary>
    public async Task<StandbyRecord?> CompleteChangeAsync(Func<StandbyRecord?, bool> isDone)
    {
        StandbyRecord? record = null;
        string? told = null;
        HashSet<string> stopped = [];

        async Task<bool> LookAsync()
        {
            record = StandbyStorage.RecordOf((await ReadAsync()).Volume);
            if (isDone(record)) return true;
            if (record?.Problem?.Text is { } problem && problem != told)
            {
                told = problem;
                reporter.Warn($"{name}: {problem}");
            }
            if (record?.Change is null) return false;

            StandbyClaim[] group = [this, .. await FindPartnersAsync(record)];
            foreach (StandbyClaim claim in group.Where(claim => !stopped.Contains(claim.Name)))
            {
                bool hasStopped = await claim.TryStopPodsAsync();
                if (hasStopped) stopped.Add(claim.Name);
            }
            return false;
        }

        try
        {
            await Objects.UntilAsync(LookAsync, TimeSpan.MaxValue, "");
        }
        catch (OperationCanceledException)
        {
            reporter.Warn($"the queens go on with the change of {name}, but they replace no pod without a controller");
            throw;
        }
        await FinishPodsAsync();
        return record;
    }

    /// <summary>Creates the pods that an interrupted command has stopped, and replaces those that wait on a former primary.</summary>
    private async Task FinishPodsAsync()
    {
        var pods = new MovingPods(client, reporter, cancellation);
        (PersistentVolumeClaim claim, PersistentVolume volume) = await ReadAsync();
        volume = await pods.CreateAgainAsync(claim, volume);
        if (StandbyStorage.RecordOf(volume) is not { IsSettled: true } record) return;

        Pod[] users = await Objects.UsersAsync(claim);
        IEnumerable<string> nodes = users.Where(pod => !Fencing.IsFenced(pod)).Select(pod => pod.Spec.NodeName);
        foreach (string node in nodes.Except(["", record.Primary]))
        {
            await CheckPodsAsync();
            volume = await pods.StopAsync(claim, volume, node);
        }
    }

    /// <summary>Returns false if the record does not keep new pods away.</summary>
    private async Task<bool> TryStopPodsAsync()
    {
        (PersistentVolumeClaim claim, PersistentVolume volume) = await ReadAsync();
        if (StandbyStorage.RecordOf(volume) is not { Change: not null } record) return false;
        await new MovingPods(client, reporter, cancellation).StopAsync(claim, volume, record.Primary);
        return true;
    }

    private StandbyRecord RecordOf(PersistentVolume volume) => StandbyStorage.RecordOf(volume) ?? throw new VolumeFailure(
        $"the claim {name} is not of the class standby; {ShellCommand.Cite($"hive volume class {name} standby -n {space}")} changes that");
}
