using Hive.Client.Kubernetes;
using Hive.Transfer.Copying;

namespace Hive.Commands.Applying;

/// <summary>Warns if a part of the cluster runs the release that knows Compose projects, but not their restarts and addresses.</summary>
internal static class EarlierRelease
{
    private const string Version = "0.3.0";

    public static async Task<bool> IsRunningAsync(KubernetesClient client, CancellationToken cancellation)
    {
        ApiAnswer queen = await client.GetAsync("/version", cancellation);

        // The editor of a namespace gets no nodes.
        ApiAnswer nodes = await client.GetAsync("/api/v1/nodes", cancellation);
        IEnumerable<string?> ofNodes = nodes.Body.Items("items").Select(node => (string?)node["status"]?["nodeInfo"]?["kubeletVersion"]);
        IEnumerable<string?> versions = ofNodes.Append((string?)queen.Body?["gitVersion"]);
        return versions.Any(version => HiveRelease.FromKubernetes(version).Version == Version);
    }

    public static void Mention() => Console.Error.WriteLine(
        $"Warning: a machine runs version {Version}, which has no lasting addresses and no shared networks, and mistakes services "
        + "without the key restart. Viewers may see health checks and hooks. Upgrade it. "
        + "Until then, give each server restart: always, and each step x-hive: {job: true}");
}
