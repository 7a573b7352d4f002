using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Chooses the node that answers for each address of the proxy. It keeps the address until another node is fitter.</summary>
internal static class AddressHolders
{
    /// <summary>The holder and two nodes that stand by.</summary>
    private const int Count = 3;

    /// <param name="shared">The setting <see cref="SettingTable.IngressAddress"/>.</param>
    /// <param name="ofGateways">The addresses of private Gateways.</param>
    public static IngressState Next(IngressState before, string shared, IEnumerable<string> ofGateways, ServingNode[] nodes)
    {
        MovingAddress Choose(string address) =>
            Next(before.Addresses.FirstOrDefault(one => one.Address == address) ?? new(address, [], ""), nodes);

        MovingAddress next = shared.Length == 0 ? new("", [], "") : Choose(shared);
        return before with
        {
            Address = shared,
            Holders = next.Holders,
            FormerHolder = next.FormerHolder,
            GatewayAddresses = [.. ofGateways.Select(Choose)],
        };
    }

    public static MovingAddress Next(MovingAddress before, ServingNode[] nodes)
    {
        List<string> present = [.. before.Holders];
        int PlaceOf(ServingNode node) => present.IndexOf(node.Name) is >= 0 and var place ? place : Count;

        // While no node is ready, the queens may be the ones that are cut off. The order then stays.
        string[] holders =
        [
            .. nodes.Where(node => node.Proxy.Holdable.Contains(before.Address) && !node.IsExcluded)
                .OrderByDescending(node => node.IsReady)
                .ThenByDescending(node => node.Proxy.HttpsPort > 0)
                .ThenByDescending(node => node.Proxy.HttpPort > 0)
                .ThenBy(node => node.Proxy.IsStopping)
                .ThenBy(node => node.IsLeaving)
                .ThenBy(PlaceOf)
                .Take(Count).Select(node => node.Name),
        ];
        string previous = present.FirstOrDefault("");
        string former = previous == holders.FirstOrDefault() ? before.FormerHolder : previous;
        bool mayHaveConnections = holders.Length > 0 && nodes.Any(node => node.Name == former && node.MayRun);
        return before with { Holders = holders, FormerHolder = mayHaveConnections ? former : "" };
    }
}
