using System.Net;

namespace Hive.Network.Routes;

/// <summary>The path from this node's pods to those of another machine, as it is routed now.</summary>
/// <param name="Gateway">This node's address in the range of its pods.</param>
/// <param name="Trial">This node's address for probes through the tunnel. Null if the tunnel is not tried.</param>
/// <param name="Way">How the other node is reached, in words.</param>
internal sealed record NodePath(NodeRange To, IPAddress Gateway, IPAddress? Trial, string Way)
{
    public const string Tunnelled = "through a tunnel";

    /// <summary>True if this node's own packets have <see cref="Gateway"/> as their source.</summary>
    public bool IsTunnelled => Way == Tunnelled || IsEncrypted;

    public bool IsEncrypted => Way.StartsWith(Encryption.TunnelPlan.Encrypted, StringComparison.Ordinal);

    /// <summary>Sends one probe on the path of the pods' packets, and one through the tunnel if that is tried.</summary>
    public async Task<(PathState State, bool TunnelWorks)> ProbeAsync(CancellationToken cancellation)
    {
        Task<PathState> tunnel = Trial is null
            ? Task.FromResult(PathState.Silent)
            : PathProbe.RunAsync(Trial, To.Pods.BaseAddress, cancellation);
        return (await PathProbe.RunAsync(Gateway, AddressRange.Gateway(To.Pods), cancellation), await tunnel != PathState.Silent);
    }
}
