using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Commands.Health;
using Hive.Primitives;

namespace Hive.Doctor;

/// <summary>Shows the paths between pods that drones have found broken, and firewalls on this machine that Hive cannot open.</summary>
internal sealed class NetworkCheck : ICheck
{
    private const string Paths = "pod network", Firewall = "firewall";

    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        var findings = new List<Finding>();
        if (patient.Profile is not null && (await VersionCheck.NodesAsync(patient.Profile, cancellation)).Nodes is { Count: > 1 } nodes)
        {
            findings.AddRange(JudgePaths(nodes));
        }
        if (await ListChainsAsync(cancellation) is { } chains) findings.AddRange(JudgeFirewall(chains));
        return findings;
    }

    internal static List<Finding> JudgePaths(JsonArray nodes)
    {
        List<Finding> findings =
        [
            .. from node in nodes
               from condition in node?["status"]?["conditions"] as JsonArray ?? []
               where (string?)condition?["type"] == Objects.DroneConditions.PodNetworkDegraded && (string?)condition["status"] == "True"
               let parts = $"{condition["message"]}".Split(". ", 2)
               select new Finding(Paths, Verdict.Bad, $"on {node["metadata"]?["name"]}, {parts[0]}", parts.ElementAtOrDefault(1) ?? ""),
        ];
        return findings.Count > 0 ? findings : [new Finding(Paths, Verdict.Ok, "no node reports a broken path to another one")];
    }

    /// <summary>A drone opens the filter table of iptables. It cannot overrule a table of another program.</summary>
    /// <param name="listing">The output of <c>nft --json list chains</c>.</param>
    internal static List<Finding> JudgeFirewall(string listing)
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
                       + (hook == "forward" ? ", and `ct status dnat`" : ", and the nodes' addresses")),
        ];
        if (chains.Any(chain => (string?)chain["table"] == "firewalld"))
        {
            findings.Add(new Finding(Firewall, Verdict.Warning, "firewalld rejects the packets of pods unless it trusts them",
                "run `firewall-cmd --permanent --zone=trusted --add-source=RANGE` for the pods' range (\"podRange\") and for the "
                    + "nodes' network, then `firewall-cmd --reload`"));
        }
        return findings.Count > 0 ? findings : [new Finding(Firewall, Verdict.Ok, "none that a drone cannot open for its pods")];
    }

    /// <summary>Null without nft or without root.</summary>
    private static async Task<string?> ListChainsAsync(CancellationToken cancellation)
    {
        try
        {
            using Process? nft = Process.Start(
                new ProcessStartInfo("nft", ["--json", "list", "chains"]) { RedirectStandardOutput = true, RedirectStandardError = true });
            if (nft is null) return null;
            string listing = await nft.StandardOutput.ReadToEndAsync(cancellation);
            await nft.WaitForExitAsync(cancellation);
            return nft.ExitCode == 0 && listing.StartsWith('{') ? listing : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
