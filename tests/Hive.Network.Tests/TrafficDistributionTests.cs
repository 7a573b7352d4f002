using Hive.Network.Nftables;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Network.Tests;

public sealed class TrafficDistributionTests
{
    /// <summary>Each hint is ZONE/NODE, for the endpoints 1, 2 and 3. The rules are those of the node "here" in the zone "a".</summary>
    [Theory]
    [InlineData("a/ a/ b/", "1 2")]
    [InlineData("a/here a/near b/far", "1")]
    [InlineData("b/far a/near b/far", "2")]
    [InlineData("/far /far /here", "3")]
    [InlineData("b/ b/ c/", "1 2 3")]
    [InlineData("a/ b/ /", "1 2 3")]
    [InlineData("a/here a/ b/far", "1 2")]
    public void Calls_go_to_the_closest_endpoints(string hints, string wanted)
    {
        EndpointSlice slice = ServiceTableTests.Slice("http", 8080, ("10.0.0.1", true), ("10.0.0.2", true), ("10.0.0.3", true));
        slice = slice with { Endpoints = [.. slice.Endpoints.Zip(hints.Split(' '), Hinted)] };
        Node node = NodeOutline.Of(new Node { Metadata = new() { Name = "here", Labels = StringMap.Of((NodeOutline.ZoneLabel, "a")) } });

        var table = ServiceTable.Build([ServiceTableTests.Web()], [slice], new EndpointReach("here", [node]));

        string rules = string.Join('\n', ServiceRuleset.Write(table).Chains["all/tcp/default/web/http"]);
        Assert.Equal(wanted, string.Join(' ', "123".Where(last => rules.Contains($"10.0.0.{last}", StringComparison.Ordinal))));
    }

    private static Endpoint Hinted(Endpoint endpoint, string hint) => endpoint with
    {
        Hints = new EndpointHints
        {
            ForZones = hint.Split('/') is [{ Length: > 0 } zone, _] ? [new ForZone { Name = zone }] : [],
            ForNodes = hint.Split('/') is [_, { Length: > 0 } node] ? [new ForNode { Name = node }] : [],
        },
    };
}
