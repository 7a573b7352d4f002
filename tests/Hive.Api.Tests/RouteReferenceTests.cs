using Hive.Api.Authorization;
using Hive.Api.Http;
using Hive.Api.Tests.Hosting;
using Hive.TestKit;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>The manual's table of routes is written from the server's.</summary>
public sealed class RouteReferenceTests
{
    private readonly (string Role, RoleHolder InCluster, RoleHolder InNamespace)[] _holders =
        [.. RoleHolder.Roles.Select(role => (role, new RoleHolder(role, ""), new RoleHolder(role, "one")))];

    [Fact]
    public void Security_page_says_what_each_default_role_can_do()
    {
        IEnumerable<string[]> rows = Routes.All.GroupBy(route => string.Join('|', Rules(route)))
            .Select(same => Rules(same.First()).Prepend(string.Join(" <br>", same.Select(Describe))).ToArray());
        string table = ReferencePage.Table(
            ["routes, and what they read or write", "role in the cluster", "role in a namespace", "also", "cost", "audit"], rows);
        Route planning = Routes.All.First(route => route.Rule == RouteRule.Writers);

        new ReferencePage("routes").MustContain("routes", $"{table}\nThe writers are {Roles(planning, inCluster: false)}.\n");
    }

    private static string Describe(Route route) =>
        $"{route.Methods} `{route.Path}`: {route.Content}" + (route.Subject is null ? "" : "; needs `get` on the named object");

    private string[] Rules(Route route) =>
    [
        route.Rule == RouteRule.Writers ? "writers" : Roles(route, inCluster: true),
        route.Rule == RouteRule.Writers ? "writers" : Roles(route, inCluster: false),
        route.Rule switch
        {
            RouteRule.Anybody => "without credentials",
            RouteRule.Tasks => "a loopback address",
            RouteRule.JoinToken => "a join token",
            RouteRule.QueenToken => "a queen's join token",
            RouteRule.DronesRead => "drones (GET)",
            RouteRule.OwnDrone => "that drone",
            RouteRule.OwnDroneReads => "that drone (GET)",
            _ => "",
        },
        $"{route.Cost}".ToLowerInvariant(),
        route.Audit switch
        {
            RouteAudit.AsRead => "as a read of the object",
            RouteAudit.AsSecrets => "as a list of Secrets",
            _ when route.Methods == "GET" => "",
            RouteAudit.Reports => "writes, but not a drone's",
            _ => "writes",
        },
    ];

    private string Roles(Route route, bool inCluster)
    {
        string[] allowed = [.. _holders
            .Where(one => route.Methods.Split(' ').Any(method => (inCluster ? one.InCluster : one.InNamespace).MayUse(route, method)))
            .Select(one => $"`{one.Role}`")];
        return allowed.Length == _holders.Length ? "any" : allowed.Length == 0 ? "none" : string.Join(", ", allowed);
    }
}
