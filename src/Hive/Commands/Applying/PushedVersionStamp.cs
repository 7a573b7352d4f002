using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;

namespace Hive.Commands.Applying;

/// <summary>Writes the version of a pushed image into the pod template, so that an apply rolls out a push under the same tag.</summary>
internal static class PushedVersionStamp
{
    private const string Annotation = "hive.io/pushed-version";
    private const string Records = "/apis/images.hive.io/v1/pushedimages";

    public const string NoRight = "Warning: you may not read pushedimages, so a push under the same tag needs `hive restart`";

    /// <summary>Returns false if the user's rights may hide a new version of a running service.</summary>
    public static async Task<bool> AddAsync(
        KubernetesClient client, Translation translation, LiveProject live, CancellationToken cancellation)
    {
        bool isCertain = true;
        // A built image gets a new tag with each version. The template of a Job cannot change.
        foreach (ServicePlan service in translation.Services.Where(one => one.Build is null && one.Workload.Kind != "Job"))
        {
            JsonNode template = service.Workload.Document["spec"]!["template"]!;
            string image = $"{template["spec"]!["containers"]![0]!["image"]}";
            if (PushedImages.RecordName(image) is not { } name) continue;
            ApiAnswer record = await client.GetAsync($"{Records}/{name}", cancellation);
            PodTemplateSpec? running = live.FindTemplate(service);
            if (record.Code == 403 && running?.Spec.Containers[0].Image == image) isCertain = false;
            // An apply that cannot read the record keeps the stamp, and so restarts nothing.
            string? version = VersionOf(record) ?? running?.Metadata.Annotations.Get(Annotation);
            if (version is null) continue;
            JsonNode annotations = template["metadata"]!["annotations"] ??= new JsonObject();
            annotations[Annotation] = version;
        }
        return isCertain;
    }

    /// <summary>Returns null if the image has no record, or if the user may not read it.</summary>
    private static string? VersionOf(ApiAnswer answer)
    {
        if (answer.Code is 403 or 404) return null;
        RefusalException.Demand(answer);
        JsonObject digests = answer.Body?["spec"]?["digests"] as JsonObject ?? [];
        return string.Join(',', digests.Select(digest => $"{digest.Value}"));
    }
}
