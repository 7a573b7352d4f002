using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.Transfer.Moving;

/// <summary>What the rules of an import know of the Hive cluster.</summary>
internal sealed record TargetFacts
{
    public IReadOnlyList<Node> Nodes { get; init; } = [];

    public IReadOnlyList<IPNetwork> ServiceRanges { get; init; } = [];

    public (int First, int Last) NodePorts { get; init; } = ClusterSettings.Defaults.Get(SettingTable.NodePortRange);

    /// <summary>Its Services, claims and CronJobs.</summary>
    public IReadOnlyList<SavedObject> Objects { get; init; } = [];

    /// <exception cref="ReadFailure">The cluster cannot be reached, or refuses a request.</exception>
    public static async Task<TargetFacts> ReadAsync(ApiReader get, CancellationToken cancellation)
    {
        Task<List<SavedObject>> ListAsync<T>() where T : HiveObject => ClusterContent.ListAsync(get, KindOf<T>.Definition, cancellation);
        JsonObject settings = await ClusterContent.GetAsync(get, ClusterSettings.Route, cancellation);
        return new TargetFacts
        {
            Nodes = [.. (await ListAsync<Node>()).Select(node => HiveJson.Read<Node>(HiveJson.WriteNode(node.Json)).Value).OfType<Node>()],
            ServiceRanges = [.. (await ListAsync<ServiceCIDR>()).Where(range => range.Name == "kubernetes")
                .SelectMany(range => range.Spec["cidrs"] as JsonArray ?? []).Select(text => IPNetwork.Parse($"{text}"))],
            NodePorts = ClusterSettings.Read(Encoding.UTF8.GetBytes($"{settings["chosen"]}")).Get(SettingTable.NodePortRange),
            Objects = [.. await ListAsync<Service>(), .. await ListAsync<PersistentVolumeClaim>(), .. await ListAsync<CronJob>()],
        };
    }
}
