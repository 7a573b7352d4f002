namespace Hive.Compose;

/// <summary>
/// Gives each <c>VOLUME</c> of an image a volume without a name, as Docker does. Only a node knows
/// the image, so <see cref="ImageVolumeGuard"/> holds the pod back until all of them are known.
/// </summary>
internal static class ImageVolumes
{
    public static bool AreKept(ServiceScope service)
    {
        bool isDeclined = service.Option("image_volumes").IsOff();
        return !isDeclined && service.Replicas <= 1 && !service.IsGlobal && !Workloads.IsJob(service);
    }

    /// <summary>Adds the known paths to the service's key <c>volumes</c>.</summary>
    public static void Add(ServiceScope service)
    {
        Element source = service.Source;
        string[] known = service.Project.Images.Volumes.GetValueOrDefault(source.Key, []);
        string[] paths = [.. known.Except(MountedTargets(service))];
        string listed = ImageVolumeGuard.Join(paths);
        if (!AreKept(service))
        {
            if (paths.Length > 0) MentionLostClaim(service, listed);
            return;
        }
        service.PodAnnotations = service.PodAnnotations.With(ImageVolumeGuard.Annotation, ImageVolumeGuard.MustBeMounted);
        if (known.Length == 0) return;

        service.PodAnnotations = service.PodAnnotations.With(ComposeNames.ImageVolumesAnnotation, ImageVolumeGuard.Join(known));
        IEnumerable<Element> added = paths.Select(path => source.NewMapping().Set("type", "volume").Set("target", path));
        source.Set("volumes", source.NewList([.. added, .. source.ItemsOf("volumes")]));
    }

    /// <summary>Under Docker, the first replica keeps its volume when others join it. So only the user may give up the claim.</summary>
    private static void MentionLostClaim(ServiceScope service, string paths)
    {
        bool isChosen = service.Option("image_volumes").IsOff() || Workloads.IsJob(service);
        if (isChosen)
        {
            service.Remarks.Warn(service.Source, $"no longer mounts the claim for {paths}. The claim keeps its files");
            return;
        }
        service.Remarks.Stop(service.Source, $"several replicas would not mount the claim with its files in {paths}. "
            + "To go on without them, add x-hive: {image_volumes: false}");
    }

    private static IEnumerable<string> MountedTargets(ServiceScope service)
    {
        Element source = service.Source;
        foreach (Element mount in source.ItemsOf("volumes"))
        {
            string target = mount.Require("target").Text;
            bool isSkipped = mount.Require("type").Text == "bind" && BindRules.ChosenBy(service, target) == BindForm.Skip;
            if (!isSkipped) yield return target;
        }
        foreach (string folder in source.TextsOf("tmpfs")) yield return LongForms.CleanPath(folder.Split(':')[0]);
    }
}
