using System.Text.Json.Nodes;
using Hive.Commands.Health;
using Hive.Primitives;

namespace Hive.Doctor;

/// <summary>Shows firewalls on this machine that Hive cannot open.</summary>
internal sealed class NetworkCheck : ICheck
{
    private const string Firewall = "firewall";
    private static readonly string Tunnel = $"; with encryptPodNetwork, also open UDP port {Network.Keepers.NodeNetwork.WireGuardPort}";

    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        // Only root gets this list.
        string? chains = await MachineProgram.AskAsync("nft", ["--json", "list", "chains"], cancellation);
        return chains is ['{', ..] ? JudgeFirewall(chains, await TrustsPodsAsync(patient, cancellation)) : [];
    }

    /// <summary>A drone opens the filter table of iptables. It cannot overrule a table of another program.</summary>
    /// <param name="listing">The output of <c>nft --json list chains</c>.</param>
    /// <param name="trustsPods">True if the pods' ranges are in firewalld's zone <c>trusted</c>.</param>
    internal static List<Finding> JudgeFirewall(string listing, bool trustsPods = false)
    {
        JsonNode[] chains =
            [.. (DeepJson.Parse(listing)?["nftables"] as JsonArray ?? []).Select(item => item?["chain"]).OfType<JsonNode>()];
        List<Finding> findings =
        [
            .. from chain in chains
               let hook = (string?)chain["hook"]
               let family = (string?)chain["family"]
               where hook is "input" or "forward" && family is "ip" or "ip6" or "inet" && (string?)chain["policy"] == "drop"
               let isOfIptables = family != "inet" && (string?)chain["table"] == "filter" && (string?)chain["name"] is "INPUT" or "FORWARD"
               where !isOfIptables
               select new Finding(Firewall, Verdict.Warning,
                   $"the chain {chain["name"]} of the nftables table {family} {chain["table"]} drops what it does not allow",
                   "make sure that it accepts the pods' range (\"podRange\") as a source"
                       + (hook == "forward" ? ", and `ct status dnat`" : ", and the nodes' addresses" + Tunnel)),
        ];
        if (!trustsPods && chains.Any(chain => (string?)chain["table"] == "firewalld"))
        {
            findings.Add(new Finding(Firewall, Verdict.Warning, "firewalld rejects the packets of pods unless it trusts them",
                "run `firewall-cmd --permanent --zone=trusted --add-source=RANGE` for the pods' range (\"podRange\") and for the "
                    + "nodes' network, and `firewall-cmd --permanent --add-port=80/tcp --add-port=443/tcp` for the Ingress, "
                    + "then `firewall-cmd --reload`" + Tunnel));
        }
        return findings.Count > 0 ? findings : [new Finding(Firewall, Verdict.Ok, "none that a drone cannot open for its pods")];
    }

    private static async Task<bool> TrustsPodsAsync(Patient patient, CancellationToken cancellation)
    {
        if (patient.Cluster is not { } cluster) return false;
        string sources = await MachineProgram.AskAsync("firewall-cmd", ["--zone=trusted", "--list-sources"], cancellation) ?? "";
        return Objects.AddressRanges.Parse(cluster.PodRange).All.All(range => sources.Split().Contains(range.ToString()));
    }
}
