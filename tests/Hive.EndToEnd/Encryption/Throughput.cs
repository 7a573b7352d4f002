using System.Text.Json.Nodes;
using Hive.TestKit;

namespace Hive.EndToEnd.Encryption;

/// <summary>Measures TCP between two pods, and between their machines through a WireGuard that is set up by hand.</summary>
internal static class Throughput
{
    private const string Server = "10.218.0.2";

    public static async Task CompareAsync(Sites sites, SitePod from, SitePod to, int rounds, Action<string> print)
    {
        string[] keys = await Task.WhenAll(CreateAsync(sites, 1), CreateAsync(sites, 2));
        await sites.ShellAsync(1, $"wg set plain1 peer {keys[1]} endpoint 10.217.0.2:51820 allowed-ips {Server}");
        await sites.ShellAsync(2, $"wg set plain2 peer {keys[0]} endpoint 10.217.0.1:51820 allowed-ips 10.218.0.1");
        var ratios = new List<double>();
        for (int round = 0; round < rounds; round++)
        {
            double plain = await MeasureAsync(sites.Place(1), sites.Place(2), Server);
            double pods = await MeasureAsync(from.Place, to.Place, to.Addresses[0]);
            ratios.Add(pods / plain);
            print($"plain WireGuard {plain:F0} Mbit/s, pods {pods:F0} Mbit/s");
        }
        print($"the pods have {ratios.Order().ElementAt(rounds / 2):P0} of plain WireGuard in the median round");
        await sites.ShellAsync(1, "ip link delete plain1");
        await sites.ShellAsync(2, "ip link delete plain2");
    }

    /// <summary>The daemon gets its own session like a drone's, because Linux shares the processor by sessions.</summary>
    private static Task<string> CreateAsync(Sites sites, int n) => sites.ShellAsync(n, $"""
        ip link add plain{n} type wireguard || setsid -w wireguard-go plain{n} >&2
        wg set plain{n} listen-port 51820 private-key <(wg genkey)
        ip address add 10.218.0.{n}/24 dev plain{n}
        ip link set plain{n} up
        wg show plain{n} public-key
        """);

    private static async Task<double> MeasureAsync(string client, string server, string address)
    {
        using var listener = Tool.Start("nsenter", [$"--net={server}", "iperf3", "--server", "--one-off", "--forceflush"]);
        // It prints its first line when it listens.
        await listener.StandardOutput.ReadLineAsync();
        ToolResult result = (await Tool.RunAsync("nsenter", [$"--net={client}", "iperf3", "-c", address, "-t", "3", "--json"])).Must();
        await listener.WaitForExitAsync();
        return (double)JsonNode.Parse(result.Output)!["end"]!["sum_received"]!["bits_per_second"]! / 1e6;
    }
}
