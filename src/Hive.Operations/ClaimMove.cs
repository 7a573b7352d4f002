namespace Hive.Operations;

/// <summary>
/// Moves the files of a claim of the class <c>local</c> to another node. The marks of <see cref="VolumeMove"/>
/// keep pods away, and tell the next step. So this also finishes a move that an earlier release has begun.
/// </summary>
public sealed record ClaimMove(string Namespace, string Claim, string Node) : Workflow
{
    /// <summary>True once the volume has the mark that keeps its pods away.</summary>
    public bool HasBegun { get; init; }

    /// <summary>The volume's version when its copy began. If that has changed, a pod may have written since.</summary>
    public string? CopiedAt { get; init; }

    /// <summary>Null unless this operation has verified the copy.</summary>
    public ClaimEntry? Moved { get; init; }

    /// <summary>Why the move gives up. Null while it goes on.</summary>
    public string? Failure { get; init; }

    public static OperationRefusal InTheWay(string folder, string node)
    {
        string remove = ShellCommand.Cite($"hive volume remove {folder} --node {node}");
        string restore = ShellCommand.Cite($"hive volume restore {folder} --node {node} -n NAMESPACE --as NAME");
        return new OperationRefusal($"{node} has another folder {folder}; {remove} removes it, and {restore} gives it a claim");
    }

    /// <summary>Returns the move that a volume's marks describe. Returns null if it has none.</summary>
    public static ClaimMove? FindUnfinished(PersistentVolume volume)
    {
        if (!LocalStorage.Owns(volume) || VolumeRecovery.Of(volume) is not null) return null;
        if (volume is not { Status.Phase: PersistentVolumePhase.Bound, Spec.ClaimRef: { } claim }) return null;
        bool hasOriginal = volume.Metadata.Annotations.ContainsKey(VolumeMove.From);
        string? node = VolumeMove.TargetOf(volume) ?? (hasOriginal ? LocalStorage.NodeOf(volume) : null);
        return node is null ? null : new ClaimMove(claim.Namespace, claim.Name, node) { HasBegun = true };
    }

    public override string Describe() => $"move {Namespace}/{Claim} to {Node}";

    public override IEnumerable<RequiredRight> ListRights() => [new("patch", "persistentvolumes")];

    public override IEnumerable<string> ListClaims() => [$"{Namespace}/{Claim}"];

    public override bool HoldsPodsAway() => HasBegun;

    public override Decision Next(Facts facts)
    {
        BoundClaim bound = BoundClaim.Get(facts, Namespace, Claim);
        if (Failure is not null) return GiveUp(facts, bound);
        CheckOtherWork(bound.Volume);

        StringMap notes = bound.Volume.Metadata.Annotations;
        if (notes.Get(VolumeMove.From) is { } former) return RemoveOriginal(facts, bound, former);
        if (VolumeMove.TargetOf(bound.Volume) is null) return bound.Node == Node ? Finish(facts, bound) : Begin(facts, bound);
        if (!HasBegun) return new Decision.Advance(this with { HasBegun = true });
        if (notes.Get(VolumeMove.Verified) != Node) return Copy(facts, bound);
        return new Decision.Hindered($"the queens have not given {Claim} to {Node} yet");
    }

    public override Decision Cancel(Facts facts)
    {
        if (facts.Find<PersistentVolumeClaim>(Namespace, Claim) is not { } claim) return new Decision.Done();
        if (BoundClaim.Find(facts, claim) is not { } bound) return new Decision.Done();
        if (Release(facts, bound) is { } next) return next;
        if (bound.Volume.Metadata.Annotations.Get(VolumeMove.From) is { } former)
        {
            string line = $"its original stays on {former}, and `hive volume list` shows it";
            return new Decision.Run(Step.Annotate(bound.Volume, (VolumeMove.From, null)), Success: line);
        }
        if (bound.Node == Node) return new Decision.Done().Say($"{Claim} is on {Node} already, and stays there");
        return new Decision.Done().Say($"{Claim} stays on {bound.Node}. If {Node} has got a copy, `hive volume list` shows it");
    }

    /// <summary>A move that cannot go on gives up, so that the pods run again where they were.</summary>
    public override Decision Refused(OperationRefusal refusal, Facts facts)
    {
        if (!HasBegun) return base.Refused(refusal, facts);
        if (refusal.Code == OperationRefusal.Locked) return new Decision.Wait(refusal.Message);
        if (refusal.Code == OperationRefusal.NeedsUser) return new Decision.Hindered(refusal.Message);

        bool hasWaited = facts.HinderedFor >= OperationLimits.Patience;
        bool isFinal = refusal.Code == 0 || MessageParts.SaysDiskIsFull(refusal.Message);
        bool givesUp = Failure is null && !refusal.LacksRights && (isFinal || hasWaited);
        return givesUp ? new Decision.Advance(this with { Failure = refusal.Message }) : new Decision.Hindered(refusal.Message);
    }

    private protected override (string Namespace, string Name)? NameClaim() => (Namespace, Claim);

    private void CheckOtherWork(PersistentVolume volume)
    {
        if (VolumeRecovery.Of(volume) is { } restore)
        {
            throw new OperationRefusal($"a restore of {Claim} is unfinished; repeat {VolumeRecovery.CommandFor(restore.From)} first");
        }
        if (VolumeMove.TargetOf(volume) is { } target && target != Node)
        {
            string option = $"{ShellCommand.Of($"--to {target}")}";
            throw new OperationRefusal($"{Claim} is being moved to {target}; go on with {option}, or end that with --cancel");
        }
    }

    /// <summary>Checks all that it can before a pod is stopped.</summary>
    private Decision Begin(Facts facts, BoundClaim bound)
    {
        if (HasBegun) return new Decision.Advance(this with { Failure = $"another command has ended the move of {Claim} to {Node}" });
        if (bound.Standby is not null) throw new OperationRefusal($"{Claim} has the class standby now; repeat this command");
        bound.CheckPods(facts);
        NodeFit.Demand(facts.Get<Node>("", Node), facts.UsersOf(bound.Claim));
        if (NodeReadiness.IsSilent(facts.Get<Node>("", bound.Node)))
        {
            throw new OperationRefusal($"{bound.Node} has the data, and is silent; start its drone first. "
                + $"If it is lost, {VolumeRecovery.CommandFor(bound.Node)} loads the backup");
        }
        FolderFacts original = DescribeOriginal(facts, bound);
        FolderFacts present = facts.Describe(bound.Folder, Node);
        if (!present.IsEmpty) throw InTheWay(bound.Folder, Node);

        // The copy has holes where the original has them, so it needs the used blocks.
        if (original.Bytes > present.FreeBytes)
        {
            throw new OperationRefusal($"{Claim} needs {original.Bytes >> 20} MiB, and {Node} has only {present.FreeBytes >> 20} MiB free");
        }
        return new Decision.Run(Step.AnnotateUnchanged(bound.Volume, (VolumeMove.To, Node)), this with { HasBegun = true });
    }

    private Decision Copy(Facts facts, BoundClaim bound)
    {
        string version = bound.Volume.Metadata.ResourceVersion;
        if (CopiedAt == version) return MarkVerified(bound, exists: true, Moved!);

        bool waitsForPods = facts.Mutant != OperationMutant.CopyIgnoresWriter;
        if (waitsForPods && StopPods(facts, bound) is { } stopping) return OrGiveUp(stopping, facts);
        FolderFacts original = DescribeOriginal(facts, bound);
        if (waitsForPods && original.Pod is not null)
        {
            return OrGiveUp(new Decision.Hindered($"a container on {bound.Node} still uses the volume"), facts);
        }
        ClaimEntry entry = original.IsEmpty ? ClaimEntry.Empty(bound.Claim) : ClaimEntry.Copied(bound.Claim, original.Bytes);
        if (!original.Exists) return MarkVerified(bound, exists: false, entry);

        var copy = new Step.CopyFolder(bound.Folder, bound.Node, Node, original.Bytes, Yields: facts.IsAdopted);
        return new Decision.Run(copy, this with { CopiedAt = version, Moved = entry }, $"the copy on {Node} is verified");
    }

    /// <summary>Returns null when no pod is left on the volume's node. An adopted move only waits for those that are deleted.</summary>
    private Decision? StopPods(Facts facts, BoundClaim bound)
    {
        if (!facts.IsAdopted) return RestartPods(facts, bound, bound.Node, "copy");
        Pod[] left = [.. facts.UsersOf(bound.Claim).Where(pod => pod.Spec.NodeName == bound.Node)];
        if (left.FirstOrDefault(pod => pod.Metadata.DeletionTimestamp is null) is { } kept) throw PodRestart.StillRuns(kept);
        return left is [var first, ..] ? PodRestart.AwaitEnd(facts, first) : null;
    }

    /// <summary>The binder then gives the volume to the node.</summary>
    private Decision.Run MarkVerified(BoundClaim bound, bool exists, ClaimEntry entry)
    {
        string isUsed = exists ? "true" : "false";
        Step mark = Step.AnnotateUnchanged(bound.Volume, (VolumeMove.Verified, Node), (LocalStorage.UsedAnnotation, isUsed));
        return new Decision.Run(mark, this with { Moved = entry });
    }

    private Decision OrGiveUp(Decision decision, Facts facts)
    {
        if (decision is not Decision.Hindered hindered) return decision;
        return facts.HinderedFor < OperationLimits.Patience ? decision : new Decision.Advance(this with { Failure = hindered.Reason });
    }

    private Decision GiveUp(Facts facts, BoundClaim bound)
    {
        // Another command may have completed the copy meanwhile.
        if (bound.Node == Node) return new Decision.Advance(this with { Failure = null, HasBegun = false });
        if (Release(facts, bound) is { } next) return next;

        bool isFull = MessageParts.SaysDiskIsFull(Failure!);
        string cause = isFull ? $"{Node} has too little room for {Claim}" : Failure!;
        return Decision.Fail($"{cause}. The move is cancelled, and its pods start where they were");
    }

    /// <summary>Lets the pods start again. Returns null when that is done.</summary>
    private Decision? Release(Facts facts, BoundClaim bound)
    {
        bool isHeld = VolumeMove.TargetOf(bound.Volume) == Node && facts.Mutant != OperationMutant.HoldIsKept;
        if (isHeld) return new Decision.Run(Step.AnnotateUnchanged(bound.Volume, (VolumeMove.To, null), (VolumeMove.Verified, null)));
        return new PodRestart(facts, bound.Volume, []).Next();
    }

    private Decision RemoveOriginal(Facts facts, BoundClaim bound, string former)
    {
        try
        {
            Decision next = FindRemovalStep(facts, bound, former);
            OperationRefusal? earlier = next is Decision.Run run ? facts.RefusalOf(run.Step) : null;
            return earlier is null ? next : throw earlier;
        }
        catch (OperationRefusal refusal) when (!refusal.LacksRights)
        {
            return new Decision.Hindered($"{Claim} is on {bound.Node}, but its original on {former} stays: {refusal.Message}");
        }
    }

    private Decision FindRemovalStep(Facts facts, BoundClaim bound, string former)
    {
        var forget = new Decision.Run(Step.Annotate(bound.Volume, (VolumeMove.From, null)));
        if (facts.Find<Node>("", former) is not { } node) return forget;
        if (NodeReadiness.IsSilent(node)) throw new OperationRefusal($"{former} is silent");

        // The scheduler may have placed a pod there just as the move began.
        bool hasPods = facts.UsersOf(bound.Claim).Any(pod => pod.Spec.NodeName == former);
        if ((hasPods || !facts.IsAdopted) && RestartPods(facts, bound, former, "removal") is { } restart) return restart;
        if (!facts.Describe(bound.Folder, former).Exists) return forget;

        bool lacksCopy = LocalStorage.HasData(bound.Volume) && !facts.Describe(bound.Folder, bound.Node).Exists;
        if (lacksCopy) throw new OperationRefusal($"the copy on {bound.Node} is missing");
        return new Decision.Run(new Step.RemoveFolder(bound.Folder, former));
    }

    private FolderFacts DescribeOriginal(Facts facts, BoundClaim bound)
    {
        FolderFacts original = facts.Describe(bound.Folder, bound.Node);
        if (original.Exists) return original;
        if (!LocalStorage.IsNew(bound.Volume))
        {
            string restore = ShellCommand.Cite($"hive volume restore {bound.Folder} -n {bound.Claim.Namespace} --as NAME");
            throw new OperationRefusal($"the folder {bound.Folder} is missing on {bound.Node}. "
                + $"If `hive volume list` shows it on another node, {restore} gives it a claim");
        }
        bool isClone = bound.Volume.Spec.Csi!.VolumeAttributes.ContainsKey(LocalStorage.CopyOf);
        return isClone ? throw new OperationRefusal($"{Claim} is a clone that has not been made yet; start a pod with it first") : original;
    }

    private Decision Finish(Facts facts, BoundClaim bound)
    {
        if (new PodRestart(facts, bound.Volume, []).Next() is { } restart) return restart;
        ClaimEntry entry = Moved ?? ClaimEntry.LeftOut(bound.Claim, $"its data was on {Node} already");
        return new Decision.Done().Say([.. new ClaimAccount([entry]).Lines(), $"{Claim} is on {Node}", .. NameOtherClaims(facts, bound)]);
    }

    private IEnumerable<string> NameOtherClaims(Facts facts, BoundClaim bound)
    {
        string[] others = [.. facts.UsersOf(bound.Claim).SelectMany(PodClaims.Of)];
        foreach (PersistentVolume volume in facts.List<PersistentVolume>().Where(LocalStorage.Owns))
        {
            if (volume.Spec.ClaimRef is not { } held || held.Namespace != Namespace || !others.Contains(held.Name)) continue;
            if (volume.Status.Phase != PersistentVolumePhase.Bound || LocalStorage.NodeOf(volume) == Node) continue;
            string move = ShellCommand.Cite($"hive volume move {held.Name} -n {Namespace} --to {Node}");
            yield return $"its pods also use {held.Name}, and start after {move}";
        }
    }
}
