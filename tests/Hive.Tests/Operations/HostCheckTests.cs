using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.Installation.Upgrading;
using Hive.Objects;
using Hive.TestKit;
using Hive.Upgrades;
using Xunit;

namespace Hive.Tests.Operations;

public sealed class HostCheckTests
{
    [Theory]
    [InlineData("example.com/synced", "http https certificate")]
    [InlineData("nginx.ingress.kubernetes.io/rewrite-target", "certificate")]
    public void Changed_Ingress_keeps_the_checks_that_the_change_cannot_affect(string annotation, string kept)
    {
        var before = new Ingress { Spec = new() { Rules = [new() { Host = "shop.test" }], Tls = [new() { SecretName = "tls" }] } };
        Ingress after = before with { Metadata = new() { Generation = 2, Annotations = StringMap.Of((annotation, "/")) } };

        Assert.Equal(kept, string.Join(' ', ChecksOf(before).Intersect(ChecksOf(after)).Select(check => check.Kind)));
    }

    [Theory]
    [InlineData(403, true)]
    [InlineData(401, true)]
    [InlineData(200, false)]
    public async Task Protected_host_passes_its_check_only_while_it_refuses_the_caller(int status, bool passes)
    {
        await using var proxy = MockServer.Tcp();
        var ingress = new Ingress
        {
            Metadata = new() { Annotations = StringMap.Of(("nginx.ingress.kubernetes.io/whitelist-source-range", "10.0.0.0/24")) },
            Spec = new() { DefaultBackend = new() },
        };
        var checks = new HostChecks(IPAddress.Loopback, new(proxy.Port, 0), new ServiceChecks([], []));
        ServingCheck check = Assert.Single(checks.Of(ingress), one => one.Id.Kind == "http" + HostChecks.Protection);

        Task<CheckResult> visit = check.RunAsync(CancellationToken.None);
        Socket caller = await proxy.NextAsync();
        await caller.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} Answer\r\nContent-Length: 0\r\n\r\n"));

        Assert.Equal(passes, await visit == CheckResult.Passed);
    }

    [Fact]
    public async Task Node_that_cannot_hold_the_address_of_a_private_Gateway_fails_its_check()
    {
        ServingCheck check = Assert.Single(new AddressChecks().Of(new Node(), IngressState.None, ["10.0.0.201"]));

        Assert.NotEqual(CheckResult.Passed, await check.RunAsync(CancellationToken.None));
    }

    private static IEnumerable<CheckId> ChecksOf(Ingress ingress) =>
        new HostChecks(IPAddress.Loopback, new(80, 443), new ServiceChecks([], [])).Of(ingress).Select(check => check.Id);
}
