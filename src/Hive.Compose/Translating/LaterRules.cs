namespace Hive.Compose;

/// <summary>
/// The rules for a finished workload that version 0.3.0 did not have. They come last, so that a Job of
/// that version can be recognized by its name. With these rules it would be another Job, and run again.
/// </summary>
internal sealed class LaterRules(ServiceScope service)
{
    private const string FolderInVolume = "files";

    private readonly HiddenPasswords _passwords = new(service);

    public ObjectMeta Apply(ObjectMeta workload) => _passwords.DropFrom(workload);

    public PodTemplateSpec Apply(PodTemplateSpec template)
    {
        ObjectMeta metadata = JoinSharedNetworks(_passwords.DropFrom(template.Metadata));
        PodSpec pod = MountInnerFolders(_passwords.MoveOutOf(template.Spec));
        return new() { Metadata = metadata, Spec = pod };
    }

    /// <summary>
    /// The top of a Secret's volume has each file twice. A server would offer the second one past its rules
    /// for paths, and a migration would run twice. So a folder of the user lies one level below.
    /// </summary>
    private static PodSpec MountInnerFolders(PodSpec pod)
    {
        Container container = pod.Containers.Single();
        HashSet<string> whole = [.. container.VolumeMounts.Where(mount => mount.SubPath.Length == 0).Select(mount => mount.Name)];
        IEnumerable<string> ofSecrets = pod.Volumes.Where(volume => volume.Secret is { Items.Count: > 0 }).Select(volume => volume.Name);
        HashSet<string> folders = [.. ofSecrets.Intersect(whole)];
        static KeyToPath MoveItem(KeyToPath item) => item with { Path = $"{FolderInVolume}/{item.Path}" };
        Volume MoveItems(Volume volume) => folders.Contains(volume.Name)
            ? volume with { Secret = volume.Secret! with { Items = [.. volume.Secret.Items.Select(MoveItem)] } }
            : volume;
        VolumeMount MountFolder(VolumeMount mount) => folders.Contains(mount.Name) ? mount with { SubPath = FolderInVolume } : mount;

        container = container with { VolumeMounts = [.. container.VolumeMounts.Select(MountFolder)] };
        return pod with { Containers = [container], Volumes = [.. pod.Volumes.Select(MoveItems)] };
    }

    private ObjectMeta JoinSharedNetworks(ObjectMeta pod)
    {
        StringMap labels = pod.Labels;
        foreach (string network in Isolation.SharedNetworksOf(service)) labels = labels.With(SharedNetworks.LabelOf(network), "true");
        return pod with { Labels = labels };
    }
}
