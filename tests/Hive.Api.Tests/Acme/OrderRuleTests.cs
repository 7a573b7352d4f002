using Hive.Acme;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests.Acme;

/// <summary>The namespace <c>a</c> has a certificate for one host.</summary>
public sealed class OrderRuleTests
{
    private const string Web = "a/web", Other = "b/web", Host = "www.a.test";
    private readonly OrderWorld _world = new();

    public OrderRuleTests() => Ask(Web, Host);

    [Theory]
    [InlineData("b.test")]
    [InlineData("B.Test.")]
    public void Older_Ingress_does_not_get_the_host_of_another_namespace(string spelling)
    {
        Ask(Other, "b.test");
        Ask(Web, Host, spelling);
        Waits(Web, "another namespace holds b.test");
        Assert.Equal(2, _world.Orders.Count);
    }

    [Fact]
    public void Hold_lapses_a_week_after_its_last_use()
    {
        _world.Ingresses.Remove(Web);
        Ask(Other, Host);
        _world.Run(days: 6);
        Waits(Other, "another namespace");
        _world.Run(days: 1);
        Assert.True(_world.Serves(Other, Host));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Hold_outlasts_a_validation_that_the_self_check_cannot_repeat(bool isByDns)
    {
        if (isByDns) _world.Set(AcmeSettings.DnsZones, "a.test=a");
        else _world.Set(AcmeSettings.SelfCheck, "nodes");
        _world.Ingresses.Remove(Web);
        Ask(Other, Host);
        _world.Run(days: 30);
        Waits(Other, "another namespace");
        _world.Run(days: 1);
        Assert.True(_world.Serves(Other, Host));
    }

    [Fact]
    public void Orders_whose_Ingresses_come_back_keep_the_bound_of_open_hosts()
    {
        string[] names = ["x", "y", "z"];
        void AskFull(string name) => _world.Ask($"b/{name}", [.. Enumerable.Range(0, 100).Select(i => $"{name}{i}.b.test")]);
        foreach (string name in names)
        {
            AskFull(name);
            _world.Run(3);
            _world.Ingresses.Remove($"b/{name}");
            _world.Run(1);
        }
        Assert.Equal(3, _world.Records.Values.Count(record => record.Order is not null));
        Array.ForEach(names, AskFull);
        _world.Run(1);
        Assert.Single(_world.Records.Values, record => record.Order is not null);
        _world.Run(40);
        Assert.All(names, name => Assert.True(_world.Serves($"b/{name}", $"{name}0.b.test")));
    }

    [Fact]
    public void Host_that_two_name_at_once_waits_for_an_administrator()
    {
        _world.Ask("c/web", "b.test");
        Ask(Other, "b.test");
        Waits(Other, "several namespaces");
        Assert.True(_world.Holds.Allows("b.test", "c"));
        _world.Set(AcmeSettings.Hosts, "B.test.=b");
        _world.Run();
        Assert.Equal([Web, Other], _world.Orders.Select(order => order.Secret));
        Assert.False(_world.Holds.Allows("b.test", "c"));
    }

    [Fact]
    public void Wildcard_needs_the_longest_zone_and_no_host_of_another()
    {
        _world.Set(AcmeSettings.DnsProvider, "rfc2136");
        _world.Set(AcmeSettings.DnsZones, "a.test=b,inner.a.test=c");
        Ask(Other, "*.a.test");
        Waits(Other, "covers a host of another");
        Ask(Other, "*.inner.a.test");
        Waits(Other, "not granted");
        Ask(Other, "*.b.a.test", "x.b.a.test", "b.a.test");
        Assert.Equal("*.b.a.test b.a.test", string.Join(' ', _world.Orders.Single(order => order.Asked.ByDns).Asked.Hosts));
        Ask("c/web", "new.b.a.test");
        Waits("c/web", "another namespace holds");
    }

    [Theory]
    [InlineData("*.test", "b.test")]
    [InlineData("*.co.uk", "b.co.uk")]
    public void Wildcard_over_a_public_ending_holds_nothing(string wildcard, string host)
    {
        Ask("c/web", wildcard);
        Ask(Other, host);
        Assert.True(_world.Serves(Other, host));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Added_host_that_fails_does_not_delay_the_renewal(bool isRejected)
    {
        (isRejected ? _world.Rejected : _world.Unreachable).Add("new.a.test");
        Ask(Web, Host, "new.a.test");
        for (int day = 0; day < 200; day++)
        {
            _world.Run(20, days: 1);
            Assert.True(_world.Secrets[Web].Certificate!.End > _world.Now.AddDays(28), $"day {day}");
        }
        Waits(Web, isRejected ? "CAA" : "unreachable");
    }

    [Fact]
    public void Host_that_no_longer_answers_is_dropped_late_and_its_checks_write_nothing()
    {
        Ask(Web, Host, "old.a.test");
        _world.Unreachable.Add("old.a.test");
        _world.Run(days: 61);
        int writes = _world.Writes;
        _world.Run(days: 10);
        Assert.Equal((writes, true), (_world.Writes, _world.Records[Web].Status!.IsServed));
        _world.Run(days: 5);
        Assert.Equal([Host], _world.Secrets[Web].Certificate!.Hosts);
    }

    [Fact]
    public void Host_that_is_refused_at_the_renewal_does_not_cost_the_other_its_certificate()
    {
        Ask(Web, Host, "old.a.test");
        _world.Rejected.Add("old.a.test");
        for (int day = 1; day < 200; day++)
        {
            _world.Run(20, days: 1);
            Assert.True(_world.Serves(Web, Host), $"day {day}");
            Assert.True(day > 73 || _world.Serves(Web, "old.a.test"), $"day {day}");
        }
        Waits(Web, "CAA");
    }

    [Fact]
    public void Refused_host_is_left_out_of_a_first_certificate_until_a_user_tries_again()
    {
        _world.Rejected.Add("x.b.test");
        Ask(Other, "b.test", "x.b.test");
        _world.Rejected.Clear();
        _world.Run();
        Assert.Equal(["b.test"], _world.Secrets[Other].Certificate!.Hosts);
        Waits(Other, "CAA");

        Ingress ingress = _world.Ingresses[Other];
        StringMap retry = StringMap.Of((AcmeSecrets.RetryAnnotation, "1"));
        _world.Ingresses[Other] = ingress with { Metadata = ingress.Metadata with { Annotations = retry } };
        _world.Run();
        Assert.True(_world.Serves(Other, "x.b.test"));
    }

    [Fact]
    public void Third_equal_certificate_is_a_warning_for_a_week()
    {
        for (int again = 0; again < 2; again++)
        {
            Assert.Null(_world.Records[Web].Warning);
            _world.Secrets.Clear();
            _world.NamespaceUid += "+";
            _world.Run();
        }
        Assert.Contains("3 new certificates", _world.Records[Web].Warning, StringComparison.Ordinal);
        _world.Run(days: 7);
        Assert.Null(_world.Records[Web].Warning);
    }

    [Fact]
    public void Failing_host_takes_five_orders_in_an_hour_though_its_Ingress_is_made_again()
    {
        _world.Rejected.Add("b.test");
        for (DateTimeOffset end = _world.Now.AddHours(1); _world.Now < end; _world.Run(1))
        {
            Ask(Other, "b.test");
            _world.Ingresses.Remove(Other);
        }
        Assert.Equal(5, _world.Orders.Count(order => order.Secret == Other));
    }

    [Theory]
    [InlineData("b.a.test", 25)]
    [InlineData("b.test", 32)]
    public void Loop_of_new_Secrets_leaves_orders_for_others_and_for_renewals(string host, int share)
    {
        _world.Set(AcmeSettings.OrderLimit, "40");
        Ask(Other, "kept.test");
        _world.Run(days: 59.95);
        for (int i = 0; i < 50; i++)
        {
            Ask($"b/s{i}", host);
            _world.Ingresses.Remove($"b/s{i}");
        }
        Assert.Equal(2 + share, _world.Orders.Count);
        Ask("a/new", "new.a.test");
        _world.Run(days: 0.05);
        Assert.Equal(["a/new", Web, Other], _world.Orders.Skip(2 + share).Select(order => order.Secret));
    }

    [Fact]
    public void Other_authority_orders_again_with_a_new_budget()
    {
        _world.Set(AcmeSettings.OrderLimit, "1");
        _world.Set(AcmeSettings.Directory, "https://other.test/");
        _world.Run(30);
        Assert.Equal((2, "order 1"), (_world.Orders.Count, _world.Secrets[Web].Certificate!.Chain));
    }

    [Fact]
    public void Secret_restored_without_its_record_is_renewed_when_due()
    {
        _world.Records.Clear();
        _world.Run(days: 59);
        Assert.Single(_world.Orders);
        _world.Run(days: 2);
        Assert.Equal(2, _world.Orders.Count);
    }

    [Fact]
    public void New_namespace_of_the_same_name_gets_a_new_key()
    {
        _world.Secrets.Clear();
        _world.NamespaceUid = "second";
        _world.Run();
        Assert.Equal("key 2", _world.Secrets[Web].Certificate!.Key);
    }

    [Theory]
    [InlineData("cert-manager.io/cluster-issuer", "x", false, 0)]
    [InlineData("hive.io/acme", "false", false, 0)]
    [InlineData("kubernetes.io/tls-acme", "true", true, 0)]
    [InlineData("kubernetes.io/tls-acme", "true", false, 1)]
    public void Annotation_of_one_Ingress_decides_for_its_Secret(string name, string value, bool hasCertManager, int wishes)
    {
        Ingress plain = _world.Ingresses[Web];
        Ingress noted = plain with { Metadata = plain.Metadata with { Annotations = StringMap.Of((name, value)) } };
        Assert.Equal(wishes, Wish.AllOf([plain, noted], _ => "uid", hasCertManager).Count());
    }

    [Fact]
    public void Mark_fits_no_copy_no_other_content_and_no_Secret_of_cert_manager()
    {
        Secret own = AcmeMark.Fill(new Secret { Metadata = new() { Namespace = "a", Name = "web" } }, "chain", "key", "");
        StringMap taken = own.Metadata.Annotations.With("cert-manager.io/certificate-name", "web");
        Assert.True(AcmeMark.Fits(own));
        Assert.False(AcmeMark.Fits(own with { Metadata = own.Metadata with { Namespace = "b" } }));
        Assert.False(AcmeMark.Fits(own with { Data = own.Data.With("tls.crt", Bytes.FromText("mine")) }));
        Assert.False(AcmeMark.Fits(own with { Metadata = own.Metadata with { Annotations = taken } }));
    }

    private void Ask(string name, params string[] hosts)
    {
        _world.Ask(name, hosts);
        _world.Run();
    }

    private void Waits(string name, string cause) => Assert.Contains(cause, _world.Records[name].Status?.Cause, StringComparison.Ordinal);
}
