using System.Net;
using System.Net.Sockets;
using Hive.Network.Nftables;
using Hive.Network.Pods;
using Hive.TestKit;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Hive.Network.Tests;

/// <summary>Changes by another program that leave the numbers of rules and elements as they are.</summary>
public sealed class ReadBackTests : IAsyncLifetime
{
    private readonly string _name = $"readback-{Guid.NewGuid():N}";
    private readonly Repairs _repairs = new();
    private readonly NftTable _table;

    // No packet passes these rules: the base chain is empty, and nothing jumps to the others.
    public ReadBackTests() => _table = new NftTable(NftFamily.IPv4, _name, NftFamily.IPv4.Delete(_name) + $$"""
        table ip {{_name}} {
          map peers { type ipv4_addr : verdict; }
          set empty { type ipv4_addr; }
          set clients { type ipv4_addr; flags dynamic,timeout; timeout 60s; }
          chain hooked {
            type filter hook input priority 10; policy accept;
          }
          chain fixed {
            ip saddr vmap @peers
          }
        }

        """, _repairs);

    public async Task InitializeAsync()
    {
        Needs.Root();
        Assert.Null(await _table.ApplyAsync(Contents(peers: 1), default));
    }

    public Task DisposeAsync() => _table.RemoveAsync();

    [Theory]
    [InlineData("nft replace rule $t pod handle $(handle drop) accept")]
    [InlineData("nft replace rule $t fixed handle $(handle @peers) ip daddr vmap @peers")]
    [InlineData("for i in 1 2; do nft replace rule $t pod handle $(handle dport) tcp dport '{ 22, 443 }' accept; done")]
    [InlineData("nft \"delete rule $t pod handle $(handle drop); insert rule $t pod drop\"")]
    [InlineData("nft \"delete element $t peers { 192.0.2.1 }; add element $t peers { 192.0.2.1 : accept }\"")]
    [InlineData("nft \"delete element $t peers { 192.0.2.1 }; add element $t peers { 192.0.2.99 : goto pod }\"")]
    [InlineData("nft add element $t empty '{ 192.0.2.1 }'")]
    [InlineData("nft \"delete chain $t hooked; add chain $t hooked { type filter hook output priority 10; }\"")]
    public async Task Change_in_place_is_noticed_and_undone(string change)
    {
        string before = await RunAsync("nft list table $t");

        await RunAsync(change);

        Assert.True(_table.Check());
        Assert.Null(await _table.ApplyAsync(Contents(peers: 1), default));
        Assert.Equal(before, await RunAsync("nft list table $t"));
        Assert.Contains(_name, _repairs.Take(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Change_just_before_an_own_change_is_undone_too()
    {
        await RunAsync("nft replace rule $t pod handle $(handle drop) accept");

        Assert.Null(await _table.ApplyAsync(Contents(peers: 2), default));

        Assert.Contains("drop", await RunAsync("nft list chain $t pod"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Own_changes_and_clients_in_a_dynamic_set_are_no_damage()
    {
        foreach (int peers in new[] { 3000, 2, 500 })
        {
            Assert.Null(await _table.ApplyAsync(Contents(peers), default));
            await RunAsync($"nft add element $t clients '{{ 192.0.2.{peers % 256} }}'");

            Assert.False(_table.Check());
        }
        Assert.Equal((1, null), (_table.WholeWrites, _repairs.Take()));
    }

    [Fact]
    public async Task Replaced_rule_of_iptables_is_undone()
    {
        var names = new NodeNames("readback", _name);
        var firewall = new HostFirewall(names, AddressFamily.InterNetwork, _repairs, NullLogger.Instance);
        try
        {
            Assert.Null(await firewall.ApplyAsync([], default));
            Assert.Null(await firewall.ApplyAsync([], default));
            Assert.Null(_repairs.Take());
            string before = await RunAsync($"iptables -S HIVE-{names.PodLinkPrefix}");
            await RunAsync($"iptables -R HIVE-{names.PodLinkPrefix} 1 -i {names.PodLinkPrefix}+ -j DROP");

            Assert.Null(await firewall.ApplyAsync([], default));

            Assert.Equal(before, await RunAsync($"iptables -S HIVE-{names.PodLinkPrefix}"));
        }
        finally
        {
            await HostFirewall.RemoveAsync(names, AddressFamily.InterNetwork);
        }
    }

    private static NftContents Contents(int peers)
    {
        var contents = new NftContents();
        contents.Chains["pod"] = ["tcp dport { 80, 443 } accept", "drop"];
        for (int i = 1; i <= peers; i++) contents.Claim("peers", $"{new IPAddress([192, (byte)(i >> 8), 2, (byte)i])}", "goto pod");
        return contents;
    }

    /// <summary>Runs a script that has the table in <c>$t</c>, and in which <c>handle WORD</c> finds a rule.</summary>
    private async Task<string> RunAsync(string script) => (await Tool.RunAsync("bash",
        ["-ec", $"t='ip {_name}'; handle() {{ nft -a list table $t | sed -n \"/$1/s/.*# handle //p\"; }}; {script}"])).Must().Output;
}
