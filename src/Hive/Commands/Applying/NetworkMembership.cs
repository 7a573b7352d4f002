using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Copying;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Applying;

/// <summary>Makes a project's namespace a member of its <see cref="SharedNetworks"/>. It stays one until it is deleted.</summary>
internal sealed class NetworkMembership(KubernetesClient client, string space, CancellationToken cancellation)
{
    private const int Forbidden = 403;

    /// <summary>A user who may not do so gets a warning, because the project's own services need no membership.</summary>
    public async Task JoinAsync(IReadOnlyList<string> networks)
    {
        if (networks.Count == 0) return;
        string path = $"/api/v1/namespaces/{space}";
        ApiAnswer own = await client.GetAsync(path, cancellation);
        string[] joined = own.Code == Forbidden ? [] : [.. SharedNetworks.Of(Read(RefusalException.Demand(own)))];
        foreach (string network in networks)
        {
            bool isMember = joined.Contains(network) || await TryJoinAsync(path, network);
            if (isMember) await NameOthersAsync(network);
        }
    }

    private static Namespace Read(JsonObject value) => VolumeObjects.Read<Namespace>(value);

    private async Task<bool> TryJoinAsync(string path, string network)
    {
        string label = SharedNetworks.LabelOf(network);
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["labels"] = new JsonObject { [label] = space } } };
        ApiAnswer answer = await client.PatchAsync(path, patch, KubernetesClient.MergePatch, cancellation);
        if (answer.Code != Forbidden)
        {
            RefusalException.Demand(answer);
            return true;
        }
        string command = ShellCommand.Cite($"kubectl label namespace {space} {label + "=" + space} --overwrite");
        await Console.Error.WriteLineAsync(
            $"Warning: the network {network} connects to other projects only after an administrator has run {command}");
        return false;
    }

    /// <summary>A misspelt name would otherwise make a network of its own without a word.</summary>
    private async Task NameOthersAsync(string network)
    {
        string selector = Uri.EscapeDataString(SharedNetworks.LabelOf(network));
        ApiAnswer answer = await client.GetAsync($"/api/v1/namespaces?labelSelector={selector}", cancellation);
        if (answer.Code == Forbidden) return;
        string[] others = [.. RefusalException.Demand(answer).Items("items")
            .Select(Read)
            .Where(one => one.Name != space && SharedNetworks.Of(one).Contains(network))
            .Select(one => one.Name)];
        Console.WriteLine(others.Length > 0
            ? $"network {network}: shared with {string.Join(", ", others)}"
            : $"network {network}: no other namespace is on it yet. A project joins it by the key name or external");
    }
}
