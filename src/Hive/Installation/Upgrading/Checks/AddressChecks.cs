using System.Net;
using Hive.Network.FrontDoor;
using Hive.Objects;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>Calls the addresses that visitors use, whichever machine holds them.</summary>
internal sealed class AddressChecks
{
    /// <summary>The setting at the first look. A broken leader could drop it from the state, which would end its check.</summary>
    private string? _shared;

    /// <param name="ofGateways">The addresses of private Gateways.</param>
    public IEnumerable<ServingCheck> Of(Node node, IngressState state, IEnumerable<string> ofGateways)
    {
        _shared ??= state.Address;
        NodeProxy? proxy = NodeProxy.Of(node);
        return ofGateways.Append(_shared).Where(address => address.Length > 0)
            .Select(address => new ServingCheck(new("address", "", address), stop => VisitAsync(address, proxy, stop)));
    }

    /// <summary>Another machine holds the address during the trial, so this one must also be able to take it back.</summary>
    private static async Task<CheckResult> VisitAsync(string address, NodeProxy? proxy, CancellationToken cancellation)
    {
        if (proxy is null || !proxy.Holdable.Contains(address)) return new("this node cannot answer for it");
        var call = DoorCall.AsVisitor(IPAddress.Parse(address), isTls: proxy.HttpPort == 0);
        DoorAnswer answer = await call.SendAsync(ServingTrial.Patience, cancellation);
        return new(answer.Problem);
    }
}
