using System.Net;
using Hive.Installation.Upgrading;
using Hive.Objects;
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

    private static IEnumerable<CheckId> ChecksOf(Ingress ingress) =>
        new HostChecks(IPAddress.Loopback, new(80, 443), new ServiceChecks([], [])).Of(ingress).Select(check => check.Id);
}
