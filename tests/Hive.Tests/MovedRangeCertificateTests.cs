using System.Security.Cryptography.X509Certificates;
using Hive.Configuration;
using Hive.Platform.Certificates;
using Hive.Tests.AsEtcd;
using Xunit;

namespace Hive.Tests;

/// <summary>What <c>hive certs</c> issues on a machine that runs no queen, and so knows only the cluster file.</summary>
public sealed class MovedRangeCertificateTests : IDisposable
{
    private readonly Scratch _scratch = new();

    [Fact]
    public void Queen_keeps_the_first_address_of_the_API_through_two_moves_of_the_range()
    {
        Issue("10.43.0.0/16");
        Issue("10.96.0.0/16");

        using X509Certificate2 queen = Issue("10.97.0.0/16").Load("queen-1");

        Assert.True(queen.MatchesHostname("10.43.0.1"));
        Assert.True(queen.MatchesHostname("10.97.0.1"));
    }

    [Fact]
    public void Unchanged_range_adds_no_name()
    {
        Issue("10.43.0.0/16");

        Assert.Empty(ClusterCertificates.NamesOfSettings(Issue("10.43.0.0/16")));
    }

    public void Dispose() => _scratch.Dispose();

    private CertificateFolder Issue(string range)
    {
        var cluster = ClusterFile.Single("own", _scratch["data"], 6443, 2379, 0, 10250, "auto");
        return ClusterCertificates.Ensure(cluster with { ServiceRange = range }, DateTimeOffset.UtcNow);
    }
}
