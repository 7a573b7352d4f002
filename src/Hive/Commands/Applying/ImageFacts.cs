using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Transfer.Copying;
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
    public static KnownImages Gather(Translation written, LiveProject live, PushedImage[]? records)
    {
        var built = new Dictionary<string, string>();
        var known = new KnownImages { Built = built };
        foreach (ServicePlan service in written.Services)
        {
            PodTemplateSpec? running = live.FindTemplate(service);
            StringMap notes = running?.Metadata.Annotations ?? StringMap.Empty;
            known.Volumes[service.Name] = ImageVolumeGuard.Split(notes.Get(ComposeNames.ImageVolumesAnnotation) ?? "");

            // Without a record, the service keeps its annotation, and so does not restart.
            PushedImage? record = FindRecord(records ?? [], LiveProject.PodOf(service).Containers[0].Image);
            string? pushed = record is null ? notes.Get(ComposeNames.PushedVersionAnnotation) : DigestsOf(record);
            if (pushed is not null) known.Pushed[service.Name] = pushed;

            if (service.Build is not { } build) continue;
            string? version = FindLastBuild(build, running?.Spec.Containers[0].Image, records ?? []);
            if (version is not null) built[build.Image] = version;
        }
        return known;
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

    private static PushedImage? FindRecord(PushedImage[] records, string image)
    {
        string? name = PushedImages.RecordName(image);
        return records.FirstOrDefault(record => record.Name == name);
    }

    private static long SecondsOf(PushedImage? record) => record?.Spec.PushedAt?.UnixSeconds ?? 0;

    private static string DigestsOf(PushedImage record) => string.Join(',', record.Spec.Digests.Select(digest => digest.Value));
}
