namespace Hive.Compose;

/// <summary>
/// Gives an empty volume the files and the owner that the image has at its place, as Docker does. The
/// image may have no shell, so a first init container brings the program that a second one runs.
/// </summary>
internal static class ImageFill
{
    private const string Image = "hive.io/fill:1", ToolsVolume = "hive-tools";
    private const string ToolsFolder = "/.hive/tools", Program = ToolsFolder + "/cell";

    public static void Add(ServiceScope service, VolumeMount[] mounts)
    {
        // Hive's own images have no files for a volume, and also run where a node cannot mount.
        bool fills = mounts.Length > 0 && !service.Container.Image.StartsWith("hive.io/", StringComparison.Ordinal);
        // A drone that would ignore the user's name lacks the image too, so the service cannot run as root there.
        if (!fills && !service.PodAnnotations.ContainsKey(NamedUser.Annotation)) return;

        var tools = new VolumeMount { Name = ToolsVolume, MountPath = ToolsFolder };
        var install = new Container
        {
            Name = "hive-tools",
            Image = Image,
            ImagePullPolicy = "Never",
            Args = ["--install", Program],
            VolumeMounts = [tools],
            Resources = service.Container.Resources,
            SecurityContext = new() { RunAsUser = 0 },
        };
        Container fill = install with
        {
            Name = RolloutOverlap.FillContainer,
            Image = service.Container.Image,
            ImagePullPolicy = service.Container.ImagePullPolicy,
            Command = [Program, "fill"],
            Args = [.. mounts.SelectMany(mount => new[] { Programs.Literal(mount.MountPath), Aside(mount) })],
            VolumeMounts = [tools, .. mounts.Select(mount => mount with { MountPath = Aside(mount), ReadOnly = false })],
        };
        service.Pod = service.Pod with
        {
            InitContainers = fills ? [install, fill] : [install],
            Volumes = [.. service.Pod.Volumes, new() { Name = ToolsVolume, EmptyDir = new() }],
        };
    }

    private static string Aside(VolumeMount mount) => "/.hive/volumes/" + mount.Name;
}
