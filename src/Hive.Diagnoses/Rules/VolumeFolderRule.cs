namespace Hive.Diagnoses;

/// <summary>A claim holds more than it has requested, or a node has returned with its files from before a restore.</summary>
internal static class VolumeFolderRule
{
    /// <summary>Smaller folders never count as too large, because even an empty one takes some blocks.</summary>
    private const long LeastBytes = 1 << 20;

    private const double NearlyFull = 0.9;
    private const string NotEnforced = "Nothing keeps it from filling the node's disk.";
    private const string Enforced = "The class standby refuses writes beyond the size.";

    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        ILookup<string, FolderSize> known = space.Cluster.Facts.Volumes.Folders;
        if (known.Count == 0) yield break;
        foreach (PersistentVolumeClaim claim in space.Each<PersistentVolumeClaim>())
        {
            // A claim that is not bound may name the volume of another user.
            if (claim.Status.Phase != PersistentVolumeClaimPhase.Bound) continue;
            foreach (Trouble trouble in Examine(space.Cluster, claim, known)) yield return trouble.Weighing(Severity.Warning);
        }
    }

    private static IEnumerable<Trouble> Examine(ClusterView cluster, PersistentVolumeClaim claim, ILookup<string, FolderSize> known)
    {
        if (cluster.VolumeOfBound(claim) is not { } volume || LocalStorage.FolderOf(volume) is not { } name) yield break;
        Quantity requested = claim.Spec.Resources.Requests.GetValueOrDefault(ResourceName.Storage);
        foreach (FolderSize folder in known[name])
        {
            bool isInUse = LocalStorage.Needs(volume, name, folder.Node);
            if (isInUse && !StandbyStorage.Owns(volume) && folder.Bytes > Math.Max(requested.Value, LeastBytes))
            {
                yield return new Trouble(cluster.NameOf(claim), "has outgrown its size", Outgrown(claim, requested, folder, NotEnforced));
            }
            if (isInUse && StandbyStorage.Owns(volume) && folder.Bytes > requested.Value * NearlyFull)
            {
                yield return new Trouble(cluster.NameOf(claim), "is full, or nearly so", Outgrown(claim, requested, folder, Enforced));
            }
            bool isLeft = !isInUse && VolumeRecovery.FormerNodesOf(volume).Contains(folder.Node);
            if (isLeft && cluster.MayList(KindOf<PersistentVolume>.Definition, "") && !HasVolume(cluster, folder))
            {
                yield return new Trouble(cluster.NameOf(claim), $"has left files on {folder.Node}", LeftBehind(claim, folder));
            }
        }
    }

    private static bool HasVolume(ClusterView cluster, FolderSize folder) =>
        cluster.All<PersistentVolume>().Any(volume => LocalStorage.Needs(volume, folder.Name, folder.Node));

    private static Finding Outgrown(PersistentVolumeClaim claim, Quantity requested, FolderSize folder, string danger)
    {
        long mebibytes = folder.Bytes >> 20;
        string patch = $$$$$"""{"spec":{"resources":{"requests":{"storage":"{{{{{2 * mebibytes}}}}}Mi"}}}}""";
        var raise = ShellCommand.Of($"hive patch pvc/{claim.Name} -n {claim.Namespace} -p {patch}");
        return new Finding("claim-outgrown", $"claim {claim.Name} holds {mebibytes} MiB, and has requested {requested}",
            $"{danger} Delete data, or raise its size: {raise}");
    }

    private static Finding LeftBehind(PersistentVolumeClaim claim, FolderSize folder)
    {
        string keep = ShellCommand.Cite($"hive volume restore {folder.Name} --node {folder.Node} -n {claim.Namespace} --as NAME");
        string remove = ShellCommand.Cite($"hive volume remove {folder.Name} --node {folder.Node}");
        string cause = $"claim {claim.Name} was restored from a backup, and node {folder.Node} is back with files that may be newer";
        return new Finding("volume-left-behind", cause, $"{keep} gives them a claim, and {remove} deletes them.") { Key = folder.Node };
    }
}
