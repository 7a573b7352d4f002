using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Chooses the node that answers for the Ingress's address. It keeps the address until another node is fitter.</summary>
internal static class AddressHolders
{
    /// <summary>The holder and two nodes that stand by.</summary>
    private const int Count = 3;

    public static IngressState Next(IngressState before, string address, ServingNode[] nodes)
    {
        List<string> present = before.Address == address ? [.. before.Holders] : [];
        int PlaceOf(ServingNode node) => present.IndexOf(node.Name) is >= 0 and var place ? place : Count;

        // While no node is ready, the queens may be the ones that are cut off. The order then stays.
        string[] holders =
        [
            .. nodes.Where(node => address != "" && node.Proxy.Address == address && !node.IsExcluded)
                .OrderByDescending(node => node.IsReady)
                .ThenByDescending(node => node.Proxy.HttpsPort > 0)
                .ThenByDescending(node => node.Proxy.HttpPort > 0)
                .ThenBy(node => node.IsLeaving)
                .ThenBy(PlaceOf)
                .Take(Count).Select(node => node.Name),
        ];
        string previous = present.FirstOrDefault("");
        string former = previous == holders.FirstOrDefault() ? before.FormerHolder : previous;
        bool mayHaveConnections = holders.Length > 0 && nodes.Any(node => node.Name == former && node.MayRun);
        return before with { Address = address, Holders = holders, FormerHolder = mayHaveConnections ? former : "" };
    }
}
