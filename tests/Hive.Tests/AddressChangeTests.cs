using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Context;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>A cluster goes on when its machines get other addresses.</summary>
public sealed class AddressChangeTests
{
    [Fact]
    public async Task Cluster_goes_on_after_all_machines_got_other_addresses()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 3, drones: 1);
        (await cluster.HiveAsync("kv", "put", "colour", "blue")).Must();
        await cluster.StopAsync("drone-1");
        await cluster.KillAsync([.. cluster.Queens]);

        string moved = cluster.Description.ToJsonString().Replace("127.0.0.1", "127.0.7.7", StringComparison.Ordinal);
        await File.WriteAllTextAsync(FileOf(cluster), moved);
        (await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", FileOf(cluster)])).Must();
        await cluster.LookAgainAsync();
        await cluster.StartAllAsync();

        Assert.Contains("blue", (await cluster.HiveAsync("kv", "get", "colour")).Must().Output, StringComparison.Ordinal);
        await UntilPublishedAsync(cluster, "127.0.7.7", count: 3);
    }

    [Fact]
    public async Task Queen_with_another_address_comes_back_while_the_others_run_on()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 3);
        await cluster.KillAsync("queen-3");
        (await cluster.HiveAsync("kv", "put", "colour", "blue")).Must();
        JsonNode moved = cluster.Description["queens"]![2]!;
        foreach (string key in new[] { "peer", "etcd", "api" })
        {
            moved[key] = ((string)moved[key]!).Replace("127.0.0.1", "127.0.7.7", StringComparison.Ordinal);
        }
        await File.WriteAllTextAsync(FileOf(cluster), cluster.Description.ToJsonString());

        cluster.Start("queen-3");

        await UntilPublishedAsync(cluster, "127.0.7.7", count: 1);
        // The two that remain are a majority only if they reach each other.
        await cluster.KillAsync("queen-1");
        await Poll.UntilAsync(
            async () => (await cluster.Store.PutAsync("colour"u8.ToArray(), "green"u8.ToArray(), default)).Error is null,
            "a write succeeds");
        (await cluster.HiveAsync("kv", "put", "colour", "red")).Must();
        using X509Certificate2 certificate = new CertificateFolder(cluster.Pki).Load("queen-3");
        Assert.True(certificate.MatchesHostname("127.0.7.7"));
    }

    [Fact]
    public async Task Peer_address_that_was_changed_while_a_queen_was_away_stays()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 3);
        await UntilPublishedAsync(cluster, "127.0.0.1", count: 3);
        await cluster.KillAsync("queen-3");
        string name = cluster.PeerAddress("queen-3").Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        string id = ClusterOption.Load(FileOf(cluster)).FindQueen("queen-3").Id.Value.ToString("x", null);
        await cluster.LeaderAsync();
        (await cluster.EtcdctlAsync("queen-1", "member", "update", id, "--peer-urls", "https://" + name)).Must();
        // With another client port, the queen has something to publish.
        string etcd = TestCluster.FreeAddresses(1)[0];
        cluster.Description["queens"]![2]!["etcd"] = etcd;
        await File.WriteAllTextAsync(FileOf(cluster), cluster.Description.ToJsonString());

        cluster.Start("queen-3");

        await Poll.UntilAsync(async () => (await cluster.Store.MembersAsync(default)).Members.SelectMany(member => member.ClientUrls)
            .Any(url => url.Contains(etcd, StringComparison.Ordinal)), "the new client address is published");
        // Each queen lists the members that it has applied, so this read makes queen-1 catch up first.
        (await cluster.EtcdctlAsync("queen-1", "get", "any")).Must();
        string list = (await cluster.EtcdctlAsync("queen-1", "member", "list")).Must().Output;
        Assert.Contains(etcd, list, StringComparison.Ordinal);
        Assert.Contains(name, list, StringComparison.Ordinal);
    }

    private static string FileOf(TestCluster cluster) => Path.Combine(cluster.Folder, "cluster.json");

    private static async Task UntilPublishedAsync(TestCluster cluster, string host, int count)
    {
        await Poll.UntilAsync(async () => (await cluster.Store.MembersAsync(default)).Members
            .Count(member => member.PeerUrls is [var first, ..] && first.Contains(host, StringComparison.Ordinal)) == count,
            $"{count} members have a peer address on {host}");
        JsonNode list = JsonNode.Parse((await cluster.HiveAsync("member", "list", "-o", "json")).Must().Output)!;
        Assert.Equal(count, list["members"]!.AsArray().Count(member => $"{member!["peer"]![0]}".Contains(host, StringComparison.Ordinal)));
    }
}
