using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

public sealed class DroneTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Pods = "/api/v1/namespaces/default/pods";

    private HttpClient Drone(string node) => api.Client(api.Authority.Issue($"system:node:{node}", "system:nodes"));

    private async Task<(HttpClient Drone, string Lease)> RegisterAsync(string node)
    {
        HttpClient drone = Drone(node);
        JsonNode made = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/api/v1/nodes", $$$"""{"metadata":{"name":"{{{node}}}"}}""",
            HttpStatusCode.Created);
        JsonNode session = await SessionAsync(drone, node, (string)made["metadata"]!["uid"]!, "boot-1");
        return (drone, (string)session["lease"]!);
    }

    private static Task<JsonNode> SessionAsync(
        HttpClient drone, string node, string uid, string boot, HttpStatusCode expected = HttpStatusCode.OK) =>
        ApiFixture.SendAsync(drone, HttpMethod.Post, $"/hive/v1/drones/{node}/session",
            $$"""{"nodeUid":"{{uid}}","bootId":"{{boot}}"}""", expected);

    private static async Task<JsonNode> ReportAsync(HttpClient drone, string node, string lease, string pods) =>
        (await ApiFixture.SendAsync(drone, HttpMethod.Post, $"/hive/v1/drones/{node}/status",
            $$"""{"lease":"{{lease}}","pods":[{{pods}}]}"""))["outcomes"]![0]!;

    private async Task<string> PodAsync(string name, string node)
    {
        JsonNode pod = await api.PostAsync(Pods,
            $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"nodeName":"{{{node}}}","containers":[{"name":"c","image":"i"}]}}""");
        return (string)pod["metadata"]!["uid"]!;
    }

    [Fact]
    public async Task Second_machine_with_the_same_name_is_rejected_while_the_first_is_alive()
    {
        HttpClient drone = Drone("twin");
        JsonNode made = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/api/v1/nodes", """{"metadata":{"name":"twin"}}""",
            HttpStatusCode.Created);
        string uid = (string)made["metadata"]!["uid"]!;
        JsonNode first = await SessionAsync(drone, "twin", uid, "boot-1");
        Assert.Equal((string?)first["lease"], (string?)(await SessionAsync(drone, "twin", uid, "boot-1"))["lease"]);
        JsonNode refused = await SessionAsync(drone, "twin", uid, "boot-2", HttpStatusCode.Conflict);
        Assert.Contains("a drone with boot id boot-1 is running with this name", (string?)refused["message"], StringComparison.Ordinal);
        await SessionAsync(drone, "twin", "other-uid", "boot-1", HttpStatusCode.Conflict);
        api.Queen.Advance(TimeSpan.FromSeconds(5));
        JsonNode second = await SessionAsync(drone, "twin", uid, "boot-2");
        Assert.NotEqual((string?)first["lease"], (string?)second["lease"]);
    }

    [Fact]
    public async Task Renewal_at_an_outdated_queen_is_refused_and_still_keeps_the_session()
    {
        (HttpClient drone, string lease) = await RegisterAsync("waits");
        // An outdated queen closes the connections of all but Hive's own clients, such as drones.
        drone.DefaultRequestHeaders.UserAgent.ParseAdd("hive/test");
        Task<JsonNode> RenewAsync(HttpStatusCode expected) => ApiFixture.SendAsync(
            drone, HttpMethod.Post, "/hive/v1/drones/waits/renew", $$"""{"lease":"{{lease}}","sequence":1}""", expected);
        api.Queen.Advance(TimeSpan.FromSeconds(3));
        api.Queen.Alarm.Report(new Queen.QueenStall(Queen.StallCause.Disk, IsOutdated: true));
        try
        {
            await RenewAsync(HttpStatusCode.ServiceUnavailable);
        }
        finally
        {
            api.Queen.Alarm.Report(default);
        }
        api.Queen.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(4, (int?)(await RenewAsync(HttpStatusCode.OK))["ttlSeconds"]);
    }

    [Fact]
    public async Task Renewal_extends_the_session_and_reports_a_lost_one()
    {
        (HttpClient drone, string lease) = await RegisterAsync("renews");
        for (int i = 0; i < 3; i++)
        {
            api.Queen.Advance(TimeSpan.FromSeconds(2));
            JsonNode renewed = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/renews/renew",
                $$"""{"lease":"{{lease}}","sequence":{{i}}}""");
            Assert.Equal(i, (int)renewed["sequence"]!);
            Assert.Equal(4, (int)renewed["ttlSeconds"]!);
        }
        api.Queen.Advance(TimeSpan.FromSeconds(5));
        JsonNode lost = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/renews/renew",
            $$"""{"lease":"{{lease}}","sequence":9}""");
        Assert.Equal(0, (int)lost["ttlSeconds"]!);
    }

    [Fact]
    public async Task Report_with_missing_fields_is_shown_until_the_session_ends()
    {
        (HttpClient drone, _) = await RegisterAsync("sees");
        await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/sees/sight",
            """{"routes":[null,{"kind":99}],"pods":[{}],"manifests":[{"name":"stray.yaml"}]}""");
        Assert.Contains("stray.yaml", $"{await api.GetAsync("/hive/v1/why")}", StringComparison.Ordinal);

        api.Queen.Advance(TimeSpan.FromSeconds(5));
        Assert.DoesNotContain("stray.yaml", $"{await api.GetAsync("/hive/v1/why")}", StringComparison.Ordinal);
        await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/sees/sight", "{}", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Drone_of_a_deleted_node_is_told_and_can_register_again_at_once()
    {
        (HttpClient drone, string lease) = await RegisterAsync("deleted");
        await api.DeleteAsync("/api/v1/nodes/deleted");

        JsonNode renewed = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/deleted/renew",
            $$"""{"lease":"{{lease}}","sequence":1}""");
        Assert.Equal(0, (int)renewed["ttlSeconds"]!);

        (_, string next) = await RegisterAsync("deleted");
        Assert.NotEqual(lease, next);
    }

    [Fact]
    public async Task Drone_is_told_if_its_node_was_deleted_and_created_again_between_two_renewals()
    {
        (HttpClient drone, string lease) = await RegisterAsync("anew");
        await api.DeleteAsync("/api/v1/nodes/anew");
        await ApiFixture.SendAsync(drone, HttpMethod.Post, "/api/v1/nodes", """{"metadata":{"name":"anew"}}""", HttpStatusCode.Created);

        JsonNode renewed = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/anew/renew",
            $$"""{"lease":"{{lease}}","sequence":1}""");
        Assert.Equal(0, (int)renewed["ttlSeconds"]!);
    }

    [Fact]
    public async Task Status_report_is_stored_only_for_the_current_pod_and_with_a_live_session()
    {
        (HttpClient drone, string lease) = await RegisterAsync("reports");
        string uid = await PodAsync("reported", "reports");
        string elsewhere = await PodAsync("elsewhere", "another");
        JsonNode done = await ReportAsync(drone, "reports", lease,
            $$$"""{"namespace":"default","name":"reported","uid":"{{{uid}}}","status":{"phase":"Running","podIP":"10.1.1.1"}}""");
        Assert.Equal("Committed", (string?)done["outcome"]);
        JsonNode pod = await api.GetAsync(Pods + "/reported");
        Assert.Equal("Running", (string?)pod["status"]!["phase"]);
        Assert.Equal((string?)done["resourceVersion"], (string?)pod["metadata"]!["resourceVersion"]);
        Assert.Equal("BestEffort", (string?)pod["status"]!["qosClass"]);
        Assert.Equal("Gone", (string?)(await ReportAsync(drone, "reports", lease,
            """{"namespace":"default","name":"reported","uid":"old","status":{"phase":"Failed"}}"""))["outcome"]);
        Assert.Equal("Conflict", (string?)(await ReportAsync(drone, "reports", lease,
            $$$"""{"namespace":"default","name":"elsewhere","uid":"{{{elsewhere}}}","status":{"phase":"Failed"}}"""))["outcome"]);
        api.Queen.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal("Fenced", (string?)(await ReportAsync(drone, "reports", lease,
            $$$"""{"namespace":"default","name":"reported","uid":"{{{uid}}}","status":{"phase":"Failed"}}"""))["outcome"]);
        Assert.Equal("Running", (string?)(await api.GetAsync(Pods + "/reported"))["status"]!["phase"]);
    }

    [Fact]
    public async Task Object_of_a_deleted_pod_is_removed_when_the_drone_reports_its_end()
    {
        (HttpClient drone, string lease) = await RegisterAsync("removes");
        string uid = await PodAsync("removed", "removes");
        string report = $$$"""{"namespace":"default","name":"removed","uid":"{{{uid}}}","status":{"phase":"Succeeded"},"removed":true}""";
        await ReportAsync(drone, "removes", lease, report);
        await api.GetAsync(Pods + "/removed");
        string other = await PodAsync("deleted", "removes");
        await api.DeleteAsync(Pods + "/deleted");
        JsonNode done = await ReportAsync(drone, "removes", lease,
            $$$"""{"namespace":"default","name":"deleted","uid":"{{{other}}}","status":{"phase":"Failed"},"removed":true}""");
        Assert.Equal("Committed", (string?)done["outcome"]);
        await api.GetAsync(Pods + "/deleted", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Stopped_pod_is_removed_together_with_its_last_finalizer()
    {
        (HttpClient drone, string lease) = await RegisterAsync("holds");
        string uid = await PodAsync("held", "holds");
        await api.PatchAsync(Pods + "/held", """{"metadata":{"finalizers":["example.com/hold"]}}""");
        await api.DeleteAsync(Pods + "/held");
        await ReportAsync(drone, "holds", lease,
            $$$"""{"namespace":"default","name":"held","uid":"{{{uid}}}","status":{"phase":"Failed"},"removed":true}""");
        await api.GetAsync(Pods + "/held");
        await api.PatchAsync(Pods + "/held", """{"metadata":{"finalizers":null}}""");
        await api.GetAsync(Pods + "/held", HttpStatusCode.NotFound);
    }

    [Theory]
    [InlineData("session", "{}")]
    [InlineData("session", "nonsense")]
    [InlineData("renew", """{"lease":"zz"}""")]
    [InlineData("status", """{"lease":"1f","pods":[{"name":"p"}]}""")]
    [InlineData("status", """{"lease":"1f","pods":7}""")]
    [InlineData("status", """{"lease":"1f","pods":[null]}""")]
    [InlineData("session", """{"nodeUid":"\ud800","bootId":"b"}""")]
    public async Task Invalid_bodies_are_bad_requests(string door, string body)
    {
        await ApiFixture.SendAsync(Drone("broken"), HttpMethod.Post, $"/hive/v1/drones/broken/{door}", body, HttpStatusCode.BadRequest);
    }
}
