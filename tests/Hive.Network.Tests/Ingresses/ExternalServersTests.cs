using System.Net;
using Hive.Network.Ingresses;
using Hive.Objects;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Hive.Network.Tests.Ingresses;

public sealed class ExternalServersTests
{
    private static readonly NodeNetworkOptions Options = new()
    {
        Node = "here",
        Cluster = "test",
        Address = IPAddress.Loopback,
        ServiceRanges = AddressRanges.Parse("10.44.0.0/16"),
        DataDirectory = "unused",
        Log = NullLogger.Instance,
    };

    [Theory]
    [InlineData("10.44.3.9", false)]
    [InlineData("10.43.3.9", false)]
    [InlineData("10.43.3.10", true)]
    public void ExternalName_must_not_resolve_to_a_Service_of_a_former_range(string address, bool isAllowed)
    {
        Service[] services = [ServiceAt("10.43.3.9"), ServiceAt("None")];
        var servers = new ExternalServers(isLocal: false)
        {
            ClusterRanges = ExternalServers.RangesOf(Options, [], services, IngressState.Of(null)),
        };

        Assert.Equal(isAllowed, servers.MayCall(IPAddress.Parse(address)));
    }

    private static Service ServiceAt(string address) => new() { Spec = new ServiceSpec { ClusterIP = address, ClusterIPs = [address] } };
}
