using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Transfer.Volumes;

/// <summary>
/// Moves the data of a claim to another node. The volume's annotations (<see cref="VolumeMove"/>) tell
/// the next step, so a repeated command goes on where the last one stopped.
/// </summary>
internal sealed class ClaimMove(KubernetesClient client, string space, string name, IReporter reporter, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);
    private readonly MovingPods _pods = new(client, reporter, cancellation);

    /// <summary>Null unless this command has verified the copy.</summary>
    private ClaimEntry? _moved;

    public async Task RunAsync(string node)
    {
        while (await StepAsync(node))
        {
            // Each step reads the objects again.
        }
        _moved ??= new(space, name, ClaimOutcome.LeftOut, Reason: $"its data was on {node} already");
        new ClaimAccount([_moved]).Tell(reporter);
        reporter.Say($"{name} is on {node}");
        await TellOfOtherVolumesAsync(node);
    }

    public async Task CancelAsync()
    {
        while (true)
        {
            (PersistentVolumeClaim claim, PersistentVolume volume) = await ReadAsync();
            if (VolumeMove.TargetOf(volume) is not { } target) throw new VolumeFailure($"{name} is not being moved");
            volume = await _pods.CreateAgainAsync(claim, volume);
            if (VolumeMove.TargetOf(volume) != target) continue;
            if (!await _objects.TryAnnotateUnchangedAsync(volume, (VolumeMove.To, null), (VolumeMove.Verified, null))) continue;
            reporter.Say($"{name} stays on {LocalStorage.NodeOf(volume)}. If {target} has got a copy, `hive volume list` shows it");
            return;
        }
    }

    /// <summary>False if nothing is left to do.</summary>
    private async Task<bool> StepAsync(string node)
    {
        (PersistentVolumeClaim claim, PersistentVolume volume) = await ReadAsync();
        StringMap notes = volume.Metadata.Annotations;
        if (VolumeRecovery.Of(volume) is { } restore)
        {
            throw new VolumeFailure($"a restore of {name} is unfinished; repeat {VolumeRecovery.CommandFor(restore.From)} first");
        }
        string? target = VolumeMove.TargetOf(volume);
        if (target is not null && target != node)
        {
            throw new VolumeFailure($"{name} is being moved to {target}; go on with {ShellCommand.Of($"--to {target}")}, "
                + "or end that with --cancel");
        }
        if (notes.Get(VolumeMove.From) is { } former) await RemoveSourceAsync(claim, volume, former);
        else if (target is null && LocalStorage.NodeOf(volume) == node) return false;
        else if (target is null) await BeginAsync(claim, volume, node);
        else if (notes.Get(VolumeMove.Verified) != node) await CopyAsync(claim, volume, node);
        else
        {
            await _objects.UntilAsync(async () => VolumeMove.TargetOf((await ReadAsync()).Volume) is null, VolumeObjects.Patience,
                "the queens do not complete the move; check with `hive status` that all have this release, and repeat this command");
        }
        return true;
    }

    private async Task<(PersistentVolumeClaim Claim, PersistentVolume Volume)> ReadAsync()
    {
        PersistentVolumeClaim claim = await _objects.GetAsync<PersistentVolumeClaim>(space, name);
        return (claim, await _objects.VolumeOfAsync(claim) ?? throw new VolumeFailure($"the claim {name} has no volume yet"));
    }

    private async Task BeginAsync(PersistentVolumeClaim claim, PersistentVolume volume, string node)
    {
        try
        {
            await CheckAsync(claim, volume, node);
            await _objects.TryAnnotateUnchangedAsync(volume, (VolumeMove.To, node));
        }
        catch (VolumeFailure)
        {
            // Otherwise the check may have seen the work of another command, and the next step looks again.
            if ((await ReadAsync()).Volume.Metadata.ResourceVersion == volume.Metadata.ResourceVersion) throw;
        }
    }

    /// <summary>Checks all that it can before a pod is stopped.</summary>
    private async Task CheckAsync(PersistentVolumeClaim claim, PersistentVolume volume, string node)
    {
        if (claim.Metadata.DeletionTimestamp is not null || claim.Metadata.OwnerReferences.Any(owner => owner.Kind == "Pod"))
        {
            throw new VolumeFailure($"the claim {name} would be deleted with its pod; `hive volume save` can keep its data");
        }
        await _pods.CheckOwnedClaimsAsync(claim);
        if (NodeFit.Obstacle(await _objects.GetAsync<Node>("", node), await _objects.UsersAsync(claim)) is { } obstacle)
        {
            throw new VolumeFailure($"{obstacle}; change that, or choose another node");
        }
        NodeFolder source = NodeFolder.Of(client, volume);
        if (VolumeObjects.IsSilent(await _objects.GetAsync<Node>("", source.Node)))
        {
            throw new VolumeFailure($"{source.Node} has the data, and is silent; start its drone first. "
                + $"If it is lost, {VolumeRecovery.CommandFor(source.Node)} loads the backup");
        }
        FolderFacts original = await DescribeSourceAsync(volume), present = await (source with { Node = node }).DescribeAsync(cancellation);
        if (!present.IsEmpty) throw InTheWay(source.Name, node, "");
        // The copy has holes where the original has them, so it needs the used blocks.
        if (original.Bytes > present.FreeBytes)
        {
            throw new VolumeFailure($"{name} needs {original.Bytes >> 20} MiB, and {node} has only {present.FreeBytes >> 20} MiB free");
        }
    }

    private async Task CopyAsync(PersistentVolumeClaim claim, PersistentVolume volume, string node)
    {
        try
        {
            NodeFolder source = NodeFolder.Of(client, volume), copy = source with { Node = node };
            volume = await _pods.StopAsync(claim, volume, source.Node);
            if (VolumeMove.TargetOf(volume) != node) throw new VolumeFailure("another command has ended the move");
            FolderFacts facts = null!;
            await _objects.UntilAsync(async () => (facts = await DescribeSourceAsync(volume)).Pod is null, VolumeObjects.Patience,
                $"a container on {source.Node} still uses the volume");
            if (facts.Exists) await CopyAsync(source, copy, facts.Bytes);
            // If the volume has changed, the move may have been cancelled, and a pod may have written. The next step compares again.
            await _objects.TryAnnotateUnchangedAsync(volume, (VolumeMove.Verified, node),
                (LocalStorage.UsedAnnotation, facts.Exists ? "true" : "false"));
            _moved = facts.IsEmpty ? ClaimEntry.Empty(claim) : ClaimEntry.Copied(claim, facts.Bytes);
        }
        catch (VolumeFailure failure)
        {
            if (await ExplainAsync(failure, node) is { } problem) throw new VolumeFailure(problem);
        }
    }

    /// <summary>Says what a failed copy means for the claim. Returns null if another command has made the copy meanwhile.</summary>
    private async Task<string?> ExplainAsync(VolumeFailure failure, string node)
    {
        string waits =
            $"{failure.Message}. The original is unchanged, and its pods wait: repeat this command, or end the move with --cancel";
        try
        {
            PersistentVolume now = (await ReadAsync()).Volume;
            bool hasArrived = LocalStorage.NodeOf(now) == node && VolumeMove.TargetOf(now) is null;
            if (hasArrived || now.Metadata.Annotations.Get(VolumeMove.Verified) == node) return null;
            if (VolumeMove.TargetOf(now) != node) return $"another command has ended the move of {name} to {node}";
            if (failure.Code == 409) return $"{failure.Message}. If that command does not finish the move, repeat this one";
            if (!MessageParts.SaysDiskIsFull(failure.Message)) return waits;
            // A repetition would fail too, so the pods must not wait for it.
            await CancelAsync();
            return $"{node} has too little room for {name}. The move is cancelled, and its pods start where they were";
        }
        catch (VolumeFailure)
        {
            return waits;
        }
    }

    private async Task CopyAsync(NodeFolder source, NodeFolder copy, long bytes)
    {
        reporter.Say($"reading the files on {source.Node}");
        string digest = await source.DigestAsync(cancellation);
        if ((await copy.DescribeAsync(cancellation)).IsEmpty)
        {
            reporter.Say($"copying them to {copy.Node}");
            using var progress = reporter.Progress("copied");
            void Tell(long sent) => progress.Tell(sent, Math.Max(0, bytes - sent));
            try
            {
                await source.ReadAsync(archive => copy.FillAsync(archive, digest, Tell, cancellation), cancellation);
            }
            catch (VolumeFailure failure) when (failure.Code == 422)
            {
                // Another command may have filled the folder first.
                if ((await copy.DescribeAsync(cancellation)).IsEmpty || await copy.DigestAsync(cancellation) != digest) throw;
            }
        }
        else if (await copy.DigestAsync(cancellation) != digest) throw InTheWay(copy.Name, copy.Node, "after --cancel, ");
        reporter.Say($"the copy on {copy.Node} is verified");
    }

    private async Task RemoveSourceAsync(PersistentVolumeClaim claim, PersistentVolume volume, string former)
    {
        NodeFolder folder = NodeFolder.Of(client, volume);
        try
        {
            if (LocalStorage.HasData(volume) && !(await folder.DescribeAsync(cancellation)).Exists)
            {
                throw new VolumeFailure($"the copy on {folder.Node} is missing");
            }
            if (await _objects.FindAsync<Node>("", former) is { } node)
            {
                if (VolumeObjects.IsSilent(node)) throw new VolumeFailure($"{former} is silent");
                // The scheduler may have placed a pod there just as the move began.
                await _pods.StopAsync(claim, volume, former);
                await (folder with { Node = former }).RemoveAsync(cancellation);
            }
            await _objects.AnnotateAsync(volume, (VolumeMove.From, null));
        }
        catch (VolumeFailure failure)
        {
            throw new VolumeFailure(
                $"{name} is on {folder.Node}, but its original on {former} stays: {failure.Message}. Repeat this command later");
        }
    }

    private async Task<FolderFacts> DescribeSourceAsync(PersistentVolume volume)
    {
        NodeFolder source = NodeFolder.Of(client, volume);
        FolderFacts facts = await source.DescribeAsync(cancellation);
        if (facts.Exists) return facts;
        if (!LocalStorage.IsNew(volume))
        {
            throw new VolumeFailure($"the folder {source.Name} is missing on {source.Node}. If `hive volume list` shows it on another "
                + $"node, {ShellCommand.Cite($"hive volume restore {source.Name} --as NAME")} gives it a claim");
        }
        return volume.Spec.Csi!.VolumeAttributes.ContainsKey(LocalStorage.CopyOf)
            ? throw new VolumeFailure($"{name} is a clone that has not been made yet; start a pod with it first")
            : facts;
    }

    private async Task TellOfOtherVolumesAsync(string node)
    {
        string[] others = [.. (await _objects.UsersAsync((await ReadAsync()).Claim)).SelectMany(PodClaims.Of)];
        foreach (PersistentVolume volume in (await _objects.ListAsync<PersistentVolume>()).Where(LocalStorage.Owns))
        {
            if (volume.Spec.ClaimRef is not { } held || held.Namespace != space || !others.Contains(held.Name)) continue;
            if (volume.Status.Phase != PersistentVolumePhase.Bound || LocalStorage.NodeOf(volume) == node) continue;
            reporter.Say($"its pods also use {held.Name}, "
                + $"and start after {ShellCommand.Cite($"hive volume move {held.Name} -n {space} --to {node}")}");
        }
    }

    private static VolumeFailure InTheWay(string folder, string node, string when) =>
        new($"{node} has another folder {folder}; {when}{ShellCommand.Cite($"hive volume remove {folder} --node {node}")} removes it, and "
            + $"{ShellCommand.Cite($"hive volume restore {folder} --node {node} --as NAME")} gives it a claim");
}
