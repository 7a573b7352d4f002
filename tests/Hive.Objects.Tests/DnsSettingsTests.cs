using System.Net;
using Xunit;

namespace Hive.Objects.Tests;

public sealed class DnsSettingsTests
{
    private static readonly IPAddress ClusterDns = IPAddress.Parse("10.43.0.10");

    [Theory]
    [InlineData("9.9.9.9", "", "9.9.9.9:53")]
    [InlineData("fd00::53", "", "[fd00::53]:53")]
    [InlineData("Corp.Example.=[fd00::53]:5353", "corp.example", "[fd00::53]:5353")]
    [InlineData(" 10.in-addr.arpa=10.0.0.53:54,\n", "10.in-addr.arpa", "10.0.0.53:54")]
    public void Forwarder_is_read_as_people_write_it(string text, string zone, string server) => Assert.Equal(
        new DnsForwarder(zone, IPEndPoint.Parse(server)),
        Assert.Single(ClusterSettings.Defaults.With(SettingTable.DnsForwarders, text).Get(SettingTable.DnsForwarders)));

    [Theory]
    [InlineData("dnsForwarders", "dns.example")]
    [InlineData("dnsForwarders", "9.9.9")]
    [InlineData("dnsForwarders", "9.9.9.9:0")]
    [InlineData("dnsForwarders", "9.9.9.9:65536")]
    [InlineData("dnsForwarders", "0.0.0.0")]
    [InlineData("dnsForwarders", "=9.9.9.9")]
    [InlineData("dnsForwarders", "*.lan=9.9.9.9")]
    [InlineData("dnsRecords", "nas.lan")]
    [InlineData("dnsRecords", "nas.lan=")]
    [InlineData("dnsRecords", "nas.lan=192.168.1.256")]
    [InlineData("dnsRecords", "192.168.1.5=nas.lan")]
    [InlineData("dnsRecords", "a.*.lan=192.168.1.5")]
    [InlineData("dnsRecords", "*=192.168.1.5")]
    [InlineData("certificateNames", "https://k8s.example")]
    [InlineData("certificateNames", "k8s.example:6443")]
    [InlineData("clusterDomain", "")]
    [InlineData("clusterDomain", "a..b")]
    [InlineData("clusterDomain", "10.in-addr.arpa")]
    public void Malformed_value_is_named_in_the_error(string name, string text) =>
        Assert.Contains($"\"{text}\"", SettingTable.Find(name)!.Check(text), StringComparison.Ordinal);

    [Theory]
    [InlineData("dnsForwarders", "10.43.0.10", "the cluster's own DNS server")]
    [InlineData("dnsForwarders", "cluster.local=9.9.9.9", "is in the cluster's domain")]
    [InlineData("dnsRecords", "*.svc.cluster.local=10.0.0.1", "is in the cluster's domain")]
    [InlineData("dnsRecords", "a.lan=b.lan,a.lan=10.0.0.1", "an alias and a further value")]
    [InlineData("dnsRecords", "*.lan=a.lan", "form a circle")]
    public void Value_that_cannot_take_effect_is_a_conflict(string name, string text, string conflict) => Assert.Contains(conflict,
        Assert.Single(DnsConflicts.Of(ClusterSettings.Defaults.With(SettingTable.Find(name)!, text), ClusterDns)),
        StringComparison.Ordinal);

    [Fact]
    public void Replaced_domains_stay_until_they_are_removed()
    {
        ClusterSettings settings = Through("a.test", "b.test", "c.test", "b.test");

        Assert.Equal("b.test a.test c.test cluster.local", string.Join(' ', ClusterDomains.Of(settings)));
        ClusterSettings freed = ClusterDomains.KeepFormer(settings, settings.With(SettingTable.FormerDomains, null));
        Assert.Equal("b.test cluster.local", string.Join(' ', ClusterDomains.Of(freed)));
    }

    [Fact]
    public void Change_that_would_drop_a_former_domain_is_a_conflict()
    {
        string[] domains = [.. Enumerable.Range(0, SettingTable.FormerDomains.Most + 2).Select(i => $"d{i}.test")];

        Assert.Empty(DnsConflicts.Of(Through(domains[..^1]), ClusterDns));
        Assert.Single(DnsConflicts.Of(Through(domains), ClusterDns));
    }

    private static ClusterSettings Through(params string[] domains) => domains.Aggregate(ClusterSettings.Defaults,
        (before, domain) => ClusterDomains.KeepFormer(before, before.With(SettingTable.ClusterDomain, domain)));
}
