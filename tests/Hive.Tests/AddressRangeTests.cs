using Hive.Configuration;
using Hive.Context;
using Xunit;

namespace Hive.Tests;

public sealed class AddressRangeTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hive-ranges-");

    [Theory]
    [InlineData("10.42.0.0/16", "10.43.0.0/16", null)]
    [InlineData("10.42.0.0/16,fd42::/48", "10.43.0.0/16,fd43::/112", null)]
    [InlineData("10.42.0.0/16,fd42::/48", "10.43.0.0/16", null)]
    [InlineData("fd42:0:0:100::/56", "fd43::/112", null)]
    [InlineData("10.64.0.0/12", "10.43.0.0/16", null)]
    [InlineData("10.42.0.0/20", "10.43.0.0/16", "\"podRange\" is \"10.42.0.0/20\"")]
    [InlineData("fd42::/64", "fd43::/112", "\"podRange\" is \"fd42::/64\"")]
    [InlineData("10.42.0.0/16,10.44.0.0/16", "10.43.0.0/16", "\"podRange\" is")]
    [InlineData("10.42.0.0/16", "10.43.0.0/30", "\"serviceRange\" is \"10.43.0.0/30\"")]
    [InlineData("10.42.0.0/16", "fd43::/112", "both must begin with the same address family")]
    [InlineData("10.42.0.0/16", "10.43.0.0/16,fd43::/112", "Services cannot have a family that pods do not have")]
    public void Cluster_file_accepts_ranges_of_one_or_both_families(string pods, string services, string? problem)
    {
        string file = Path.Combine(_folder.FullName, "cluster.json");
        File.WriteAllText(file, $$"""
            {"name": "t", "podRange": "{{pods}}", "serviceRange": "{{services}}", "queens": [{"name": "q", "peer": "[::1]:1", "etcd": "[::1]:2", "api": "[::1]:3"}]}
            """);

        if (problem is null) Assert.Equal(pods, ClusterOption.Load(file).PodRanges.ToString());
        else Assert.Contains(problem, Assert.Throws<UsageException>(() => ClusterOption.Load(file)).Message, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
