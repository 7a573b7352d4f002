using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Objects;
using Hive.Transfer.Copying;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Applying;

/// <summary>Finds what the cluster knows about the images of a Compose project.</summary>
internal static class ImageFacts
{
    private const string Records = "/apis/images.hive.io/v1/pushedimages";

    /// <summary>Returns null if the user may not list the records.</summary>
    public static async Task<PushedImage[]?> ReadRecordsAsync(KubernetesClient client, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(Records, cancellation);
        return answer.Code switch
        {
            403 => null,
            404 => [],
            _ => [.. RefusalException.Demand(answer).Items("items").Select(VolumeObjects.Read<PushedImage>)],
        };
    }

    /// <param name="written">The translation of the files alone.</param>
    public static KnownImages Gather(Translation written, LiveProject live, PushedImage[]? records, OneOff? oneOff)
    {
        var built = new Dictionary<string, string>();
        var known = new KnownImages { Built = built };
        Dictionary<string, string> kept = ProjectRecord.ReadDigests(live.Record);
        if (records is null) known.KeptCopies.UnionWith(live.MountedClaims);
        foreach (ServicePlan service in written.Services)
        {
            // A one-off command must get the version that its service runs, also after a rollback.
            bool isOneOff = service.Name == oneOff?.Name;
            ServicePlan model = isOneOff ? written.Services.Single(one => one.Name == oneOff!.Service) : service;
            PodTemplateSpec? running = live.FindTemplate(model);
            StringMap notes = running?.Metadata.Annotations ?? StringMap.Empty;
            known.Volumes[service.Name] = isOneOff ? [] : ImageVolumeGuard.Split(notes.Get(ComposeNames.ImageVolumesAnnotation) ?? "");

            // Without a record, the service keeps its annotation, and so does not restart.
            PushedImage? record = FindRecord(records ?? [], LiveProject.PodOf(service).Containers[0].Image);
            string? pushed = record is null ? notes.Get(ComposeNames.PushedVersionAnnotation) : DigestsOf(record);
            if (pushed is not null) known.Pushed[service.Name] = pushed;

            if (running is not null && TryFindDigest(model, running.Spec, live.FindPod(model), out string? present))
            {
                known.Digests[service.Name] = present;
            }
            if (service.Pull is { } pull && kept.TryGetValue(pull.Image, out string? digest)) known.Digests.TryAdd(service.Name, digest);

            if (service.Build is not { } build) continue;
            string? version = FindLastBuild(build, running?.Spec.Containers[0].Image, records ?? []);
            if (version is not null) built[build.Image] = version;
        }
        return known;
    }

    /// <summary>True if the nodes can get an image: it was pushed, or the service mounts it already.</summary>
    public static bool IsPushed(FileImage files, PodTemplateSpec? running, PushedImage[]? records) => records is null
        ? running is not null && PodSpecs.MountedImagesOf(running.Spec).Contains(files.Image)
        : FindRecord(records, files.Image) is not null;

    /// <summary>Reads the <c>imageID</c> of a container. Returns null unless the node has the image from the named repository.</summary>
    public static string? DigestIn(string imageId, string image)
    {
        static string? RepositoryOf(string name) =>
            ImageReference.TryParse(name, out ImageReference written) && ImageReference.TryParse(written.FullName, out ImageReference full)
                ? full.Repository
                : null;

        return imageId.Split('@') is [_, var digest] && RepositoryOf(imageId) == RepositoryOf(image) ? digest : null;
    }

    /// <summary>Finds the built version that runs, or else the newest one. Returns null if the plain name was pushed after it.</summary>
    public static string? FindLastBuild(ImageBuild build, string? running, PushedImage[] records)
    {
        string? version = running is not null && ImageBuilder.IsVersionOf(build, running)
            ? running
            : records.Where(record => ImageBuilder.IsVersionOf(build, record.Spec.Image)).MaxBy(SecondsOf)?.Spec.Image;
        if (version is null) return null;
        bool isReplaced = SecondsOf(FindRecord(records, build.Image)) > SecondsOf(FindRecord(records, version));
        return isReplaced ? null : version;
    }

    /// <summary>A service keeps its digest while the file names the same tag. One of an earlier release gets that of its pod.</summary>
    /// <param name="digest">Null if the service goes on with the plain tag.</param>
    /// <returns>False if a node must be asked.</returns>
    private static bool TryFindDigest(ServicePlan service, PodSpec running, Pod? pod, out string? digest)
    {
        string[] present = running.Containers[0].Image.Split('@');
        digest = present.ElementAtOrDefault(1);
        if (present[0] != service.Pull?.Image) return false;

        // A changed Job would run again, so it gets no digest.
        if (digest is not null || service.Workload.Kind == nameof(Job)) return true;
        if (pod?.Spec.Containers[0].Image != present[0]) return false;
        digest = DigestIn(pod.Status.ContainerStatuses[0].ImageID, present[0]);
        return true;
    }

    private static PushedImage? FindRecord(PushedImage[] records, string image)
    {
        string? name = PushedImages.RecordName(image);
        return records.FirstOrDefault(record => record.Name == name);
    }

    private static long SecondsOf(PushedImage? record) => record?.Spec.PushedAt?.UnixSeconds ?? 0;

    private static string DigestsOf(PushedImage record) => string.Join(',', record.Spec.Digests.Select(digest => digest.Value));
}
