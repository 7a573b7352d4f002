namespace Hive.Network.Routes;

/// <summary>
/// Decides between a plain route and the tunnel for one other node on the same segment. Some networks
/// drop packets with the addresses of pods: WireGuard, and clouds that check source addresses. The
/// tunnel is used only after it has worked while the plain route failed. So a node that is down, or
/// a firewall that drops the probes, never causes a change. Pure.
/// </summary>
public readonly record struct PathChoice
{
    private const int FailuresToTry = 2, SuccessesToSwitch = 2, FailuresToReport = 6;

    /// <summary>True if the pods' packets go through the tunnel.</summary>
    public bool UsesTunnel { get; init; }

    /// <summary>
    /// True if this node keeps its end of the tunnel open and tries it. It stays true, because the
    /// other node may use the tunnel when this one does not.
    /// </summary>
    public bool TriesTunnel { get; init; }

    /// <summary>Failed probes in a row on the path of the pods' packets.</summary>
    public int Failures { get; private init; }

    public bool IsBroken => Failures >= FailuresToReport;

    private int TunnelSuccesses { get; init; }

    /// <param name="works">The probe on the path of the pods' packets was answered.</param>
    /// <param name="tunnelWorks">The probe through the tunnel was answered.</param>
    public PathChoice After(bool works, bool tunnelWorks)
    {
        if (works) return this with { Failures = 0, TunnelSuccesses = 0 };
        int failures = Math.Min(Failures + 1, FailuresToReport);
        int successes = tunnelWorks ? Math.Min(TunnelSuccesses + 1, SuccessesToSwitch) : 0;
        // The failures of the plain route must not count against the tunnel.
        if (!UsesTunnel && successes == SuccessesToSwitch) return new PathChoice { TriesTunnel = true, UsesTunnel = true };
        return new PathChoice
        {
            Failures = failures,
            TunnelSuccesses = successes,
            TriesTunnel = TriesTunnel || failures >= FailuresToTry,
            // The other node has forgotten the tunnel after a reboot, and may be reachable without it now.
            UsesTunnel = UsesTunnel && (tunnelWorks || failures < FailuresToReport),
        };
    }
}
