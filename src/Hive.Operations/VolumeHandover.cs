namespace Hive.Operations;

/// <summary>A volume that a node has lost, and the files that it gets.</summary>
/// <param name="Part">The value of <see cref="VolumeRecovery.Part"/>.</param>
/// <param name="Entry">Its entry in the account, unless its restore fails.</param>
/// <param name="AwaitsBackup">True if the claim waits for a backup, which this copy ends.</param>
public sealed record LostClaim(
    string ClaimUid, string Volume, string VolumeUid, FileSource Source, string Part, ClaimEntry Entry, bool AwaitsBackup);

/// <summary>
/// The steps that give a lost volume a folder on another node. Claim and volume stay the same objects, as in a move.
/// <see cref="VolumeRecovery"/> marks the work, so each step can be repeated. None touches the former folder.
/// Each method returns null when its part is done.
/// </summary>
/// <param name="from">The node that has lost the volume.</param>
internal sealed class VolumeHandover(Facts facts, string from, LostClaim lost)
{
    public PersistentVolume Volume => facts.Get<PersistentVolume>("", lost.Volume);

    public string Folder => LocalStorage.FolderOf(Volume)!;

    public Decision? Load(string node)
    {
        var wanted = new VolumeRecovery(from, node, lost.Part);
        VolumeRecovery? begun = DemandUnmoved();
        if (begun is not null && begun != wanted) return Discard();

        // A folder gets its name only when it is whole.
        bool exists = facts.Describe(Folder, node).Exists;
        if (begun is not null) return exists ? null : new Decision.Run(new Step.FillFolder(Folder, node, lost.Source, lost.Entry.Subject));
        if (exists) throw new OperationRefusal($"{node} has another folder {Folder}");
        return new Decision.Run(Step.AnnotateUnchanged(Volume, (VolumeRecovery.Annotation, $"{wanted}")));
    }

    /// <summary>Returns the step that lets the binder give the volume to the node with the copy.</summary>
    public Step? Switch(string node)
    {
        bool isSwitched = node != from && LocalStorage.Needs(Volume, Folder, node);
        if (isSwitched || VolumeMove.TargetOf(Volume) == node) return null;
        if (DemandUnmoved() != new VolumeRecovery(from, node, lost.Part)) throw Changed();

        string former = string.Join(',', VolumeRecovery.FormerNodesOf(Volume).Except([node]).Union([from]));
        return Step.AnnotateUnchanged(Volume,
            (VolumeMove.To, node), (VolumeMove.Verified, node), (VolumeRecovery.LeftOn, former), (LocalStorage.UsedAnnotation, "true"));
    }

    public Decision? AwaitSwitch() =>
        VolumeMove.TargetOf(Volume) is null ? null : new Decision.Hindered("the queens have not given the volume its new node yet");

    /// <summary>A queen of an earlier release has marked the former folder for removal, which must not happen.</summary>
    public Decision? Finish()
    {
        PersistentVolumeClaim claim = facts.Get<PersistentVolumeClaim>(lost.Entry.Namespace, lost.Entry.Claim);
        if (lost.AwaitsBackup && LocalStorage.LackOfData(claim) is not null)
        {
            return new Decision.Run(Step.Annotate(claim, (LocalStorage.AwaitingData, null)));
        }
        if (VolumeRecovery.Of(Volume) is null) return null;
        return new Decision.Run(Step.Annotate(Volume, (VolumeRecovery.Annotation, null), (VolumeMove.From, null)));
    }

    /// <summary>Removes a copy that an earlier command has loaded, and that no pod has seen.</summary>
    public Decision? Discard()
    {
        if (VolumeRecovery.Of(Volume) is null) return null;
        VolumeRecovery begun = DemandUnmoved()!;

        // On a node that does not answer, the copy is left behind.
        bool isRemovable = begun.From == from && begun.To != from && facts.RefusalOf(new Question.OneFolder(Folder, begun.To)) is null;
        if (isRemovable && facts.Describe(Folder, begun.To).Exists) return new Decision.Run(new Step.RemoveFolder(Folder, begun.To));
        return new Decision.Run(Step.AnnotateUnchanged(Volume, (VolumeRecovery.Annotation, null), (VolumeMove.From, null)));
    }

    /// <summary>Returns the restore that has begun, unless another command has taken the volume over.</summary>
    private VolumeRecovery? DemandUnmoved()
    {
        PersistentVolume now = Volume;
        bool isStillThere = LocalStorage.NodeOf(now) == from && VolumeMove.TargetOf(now) is null;
        bool isSame = now.Metadata.Uid == lost.VolumeUid && now.Spec.ClaimRef?.Uid == lost.ClaimUid;
        return isSame && isStillThere ? VolumeRecovery.Of(now) : throw Changed();
    }

    private OperationRefusal Changed() => new($"another command has changed the volume {lost.Volume}");
}
