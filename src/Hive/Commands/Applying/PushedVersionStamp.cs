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

    public static async Task AddAsync(KubernetesClient client, Translation translation, LiveProject live, CancellationToken cancellation)
    {
        // A built image gets a new tag with each version. The template of a Job cannot change.
        foreach (ServicePlan service in translation.Services.Where(one => one.Build is null && one.Workload.Kind != "Job"))
        {
            JsonNode template = service.Workload.Document["spec"]!["template"]!;
            string image = $"{template["spec"]!["containers"]![0]!["image"]}";
            string? version = await FindVersionAsync(client, image, cancellation);
            // An apply that cannot read the record keeps the stamp, and so restarts nothing.
            version ??= live.FindTemplate(service)?.Metadata.Annotations.Get(Annotation);
            if (version is null) continue;
            JsonNode annotations = template["metadata"]!["annotations"] ??= new JsonObject();
            annotations[Annotation] = version;
        }
    }

    /// <summary>Returns null if the image has no record, or if the user may not read it.</summary>
    private static async Task<string?> FindVersionAsync(KubernetesClient client, string image, CancellationToken cancellation)
    {
        if (PushedImages.RecordName(image) is not { } name) return null;
        ApiAnswer answer = await client.GetAsync($"{Records}/{name}", cancellation);
        if (answer.Code is 403 or 404) return null;
        RefusalException.Demand(answer);
        JsonObject digests = answer.Body?["spec"]?["digests"] as JsonObject ?? [];
        return string.Join(',', digests.Select(digest => $"{digest.Value}"));
    }
}
