using Hive.Client.Connections;
using Hive.Configuration;
using Xunit;

namespace Hive.Tests.Compatibility;

/// <summary>Programs that were written against an earlier release keep working.</summary>
public sealed class PromiseTests
{
    [Fact]
    public void Commands_and_flags_match_their_list() => PromisedList.Named("commands").Check(CommandLines.Of(HiveCommandLine.Create()));

    [Fact]
    public void Settings_of_the_cluster_file_match_their_list() =>
        PromisedList.Named("settings").Check(SettingLines.Of(ClusterFileJson.Default.ClusterFile));

    [Fact]
    public void Public_API_of_the_client_matches_its_list() => PromisedList.Named("client").Check(ApiLines.Of(typeof(QueenPool).Assembly));

    [Theory]
    [InlineData("a b", false, null, "a b")]
    [InlineData("a b c", false, "HIVE_EXTEND_LISTS=1", "a b")]
    [InlineData("c a b", true, null, "a b c")]
    [InlineData("a", false, "no longer has them", "a b")]
    [InlineData("a c", true, "no longer has them", "a b c")]
    public void List_can_be_extended_but_never_loses_a_line(string present, bool extend, string? problem, string after)
    {
        string file = Path.GetTempFileName();
        File.WriteAllLines(file, ["a", "b"]);
        var list = new PromisedList(file);

        string? found = list.Compare(present.Split(' '), extend);

        Assert.True(problem is null ? found is null : found?.Contains(problem, StringComparison.Ordinal) == true, found);
        Assert.Equal(after.Split(' '), list.Lines);
        File.Delete(file);
    }
}

/// <summary>A running cluster has the routes of all earlier releases.</summary>
public sealed class RouteTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    [Fact]
    public async Task Routes_and_gRPC_methods_match_their_list()
    {
        using var probe = new RouteProbe(small.Cluster);
        PromisedList list = PromisedList.Named("routes");
        var present = new List<string>();

        foreach (string route in list.Lines.Union(await probe.CandidatesAsync()))
        {
            if (await probe.ExistsAsync(route)) present.Add(route);
        }

        list.Check(present);
    }

    [Fact]
    public async Task Kubernetes_resources_match_their_list()
    {
        using var probe = new RouteProbe(small.Cluster);

        PromisedList.Named("resources").Check(await probe.ResourcesAsync());
    }

    [Theory]
    [InlineData("api GET /nothing")]
    [InlineData("api GET /apis/nothing/v1")]
    [InlineData("api GET /hive/v1/nothing")]
    [InlineData("api POST /hive/v1/drones/nobody/nothing")]
    [InlineData("api POST /hive/v1/encryption/nothing")]
    [InlineData("etcd GET /nothing")]
    [InlineData("etcd POST /v3/kv/nothing")]
    [InlineData("etcd gRPC /etcdserverpb.KV/Nothing")]
    [InlineData("drone GET /nothing")]
    public async Task Missing_route_is_noticed(string route)
    {
        using var probe = new RouteProbe(small.Cluster);

        Assert.False(await probe.ExistsAsync(route));
    }
}
