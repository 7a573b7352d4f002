using System.Net;
using Hive.Configuration;
using Hive.Installation;
using Xunit;

namespace Hive.Tests;

public sealed class NewClusterTests
{
    [Theory]
    [InlineData("192.0.2.1", "10.42.0.0/16", 0)]
    [InlineData("10.42.0.5", "10.44.0.0/16", 1)]
    [InlineData("10.43.0.5", "10.44.0.0/16", 1)]
    [InlineData("2001:db8::1", "fd42::/48", 1)]
    [InlineData("fd42::1", "fd44::/48", 1)]
    public void Ranges_fit_the_address(string address, string podRange, int warningsWithDefaults)
    {
        ClusterFile plain = InstallCommand.OneMachine(address), fitted = NewCluster.WithRanges(plain, IPAddress.Parse(address));

        Assert.Equal((podRange, warningsWithDefaults), (fitted.PodRange, FoundingRules.Broken(plain).Count()));
        Assert.Empty(FoundingRules.Broken(fitted));
    }
}
