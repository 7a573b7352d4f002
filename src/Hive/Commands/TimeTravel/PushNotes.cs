using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.Commands.TimeTravel;

/// <summary>Tells that a rollback leaves a tag at the version that was pushed last. Other namespaces may run that version too.</summary>
internal static class PushNotes
{
    private const string Entries = "/hive/v1/timeline?group=images.hive.io&resource=pushedimages&limit=1";

    public static async Task PrintAsync(KubernetesClient client, CopyPlan plan, CancellationToken cancellation)
    {
        IEnumerable<string> kept = plan.Changes.SelectMany(step => ImagesOf(step.Saved).Intersect(ImagesOf(step.Present))).Distinct();
        foreach (string image in kept)
        {
            if (PushedImages.RecordName(image) is not { } record) continue;
            ApiAnswer history = await client.GetAsync($"{Entries}&name={record}", cancellation);
            if (history.Body?["entries"] is not JsonArray { Count: > 0 } entries) continue;
            JsonNode push = entries[0]!;
            if ((string?)push["type"] != "changed") continue;
            await Console.Error.WriteLineAsync($"Warning: {image} keeps the version that {push["user"]} gave it at {push["time"]}. "
                + $"To take that back too: {push["undo"]?["command"]}");
        }
    }

    private static IEnumerable<string> ImagesOf(SavedObject? workload)
    {
        if (workload?.Type is not ("Deployment.apps" or "StatefulSet.apps" or "DaemonSet.apps")) return [];
        JsonArray containers = workload.Spec["template"]?["spec"]?["containers"] as JsonArray ?? [];
        return containers.Select(container => $"{container?["image"]}");
    }
}
