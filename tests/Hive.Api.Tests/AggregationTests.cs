using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>An API group that another server provides, registered with an APIService.</summary>
public sealed class AggregationTests : IAsyncLifetime
{
    private const string Version = "/apis/acme.com/v1", Widgets = Version + "/namespaces/default/widgets",
        Services = "/apis/apiregistration.k8s.io/v1/apiservices";

    private readonly ApiFixture _api = new();
    private readonly TaskCompletionSource _second = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WebApplication _extension = null!;

    public async Task InitializeAsync()
    {
        await _api.InitializeAsync();
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(https =>
            {
                https.ServerCertificate = _api.Authority.Issue("widgets");
                https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
                https.ClientCertificateValidation = (shown, _, _) => shown.Subject.Contains("q1", StringComparison.Ordinal);
            })));
        _extension = builder.Build();
        _extension.Run(ServeAsync);
        await _extension.StartAsync();
        await _api.PostAsync("/api/v1/namespaces/default/services", """{"metadata":{"name":"widgets"},"spec":{"ports":[{"port":443}]}}""");
    }

    public async Task DisposeAsync()
    {
        _second.TrySetResult();
        await _api.DisposeAsync();
        await _extension.DisposeAsync();
    }

    private async Task ServeAsync(HttpContext http)
    {
        string path = http.Request.Path;
        if (path == Version)
        {
            await http.Response.WriteAsync("""
                {"kind":"APIResourceList","apiVersion":"v1","groupVersion":"acme.com/v1","resources":[
                  {"name":"widgets","singularName":"widget","namespaced":true,"kind":"Widget","verbs":["get","list","watch"],"shortNames":["wi"]},
                  {"name":"widgets/status","singularName":"","namespaced":true,"kind":"Widget","verbs":["get"]}]}
                """);
        }
        else if (path == "/openapi/v3")
        {
            await http.Response.WriteAsync(
                """{"paths":{"apis/acme.com/v1":{"serverRelativeURL":"/openapi/v3/apis/acme.com/v1?hash=ABC"}}}""");
        }
        else if (http.Request.Query.ContainsKey("watch"))
        {
            await http.Response.WriteAsync("""{"type":"ADDED","object":{"n":1}}""" + "\n");
            await _second.Task;
            await http.Response.WriteAsync("""{"type":"ADDED","object":{"n":2}}""" + "\n");
        }
        else
        {
            var seen = new JsonObject { ["path"] = path };
            foreach ((string name, Microsoft.Extensions.Primitives.StringValues values) in http.Request.Headers)
            {
                seen[name.ToLowerInvariant()] = string.Join(',', values.AsEnumerable());
            }
            await http.Response.WriteAsync(seen.ToJsonString());
        }
    }

    private Task PointAsync() => _api.PostAsControllerAsync(
        "/api/v1/namespaces/default/endpoints",
        $$$"""{"metadata":{"name":"widgets"},"subsets":[{"addresses":[{"ip":"127.0.0.1"}],"ports":[{"port":{{{new Uri(_extension.Urls.First()).Port}}}}]}]}""");

    private async Task RegisterAsync(string trust)
    {
        string spec =
            $$"""{"group":"acme.com","version":"v1","groupPriorityMinimum":1000,"versionPriority":15,"service":{"namespace":"default","name":"widgets"},{{trust}}}""";
        await _api.PostAsync(Services, $$"""{"metadata":{"name":"v1.acme.com"},"spec":{{spec}}}""");
    }

    private string Authority => $"\"caBundle\":\"{Convert.ToBase64String(Encoding.ASCII.GetBytes(_api.Authority.AuthorityPem))}\"";

    private async Task<JsonNode> UntilAvailableIsAsync(string status, string reason)
    {
        JsonNode? condition = null;
        await Poll.UntilAsync(async () =>
        {
            condition = (await _api.GetAsync($"{Services}/v1.acme.com"))["status"]?["conditions"]?[0];
            return (string?)condition?["status"] == status && (string?)condition?["reason"] == reason;
        }, () => $"{status} because of {reason}, but it is {condition}");
        return condition!;
    }

    [Fact]
    public async Task Extension_server_gets_the_name_of_the_real_caller()
    {
        await PointAsync();
        await RegisterAsync(Authority);
        using var request = new HttpRequestMessage(HttpMethod.Get, Widgets + "/a");
        request.Headers.Add("X-Remote-User", "somebody-else");
        request.Headers.Add("X-Remote-Group", "system:masters-of-elsewhere");
        JsonNode seen = JsonNode.Parse(await (await _api.Admin.SendAsync(request)).Content.ReadAsStringAsync())!;
        Assert.Equal(Widgets + "/a", (string?)seen["path"]);
        Assert.Equal("admin", (string?)seen["x-remote-user"]);
        Assert.Equal("system:masters,system:authenticated", (string?)seen["x-remote-group"]);
    }

    [Fact]
    public async Task Users_need_a_role_for_resources_of_an_extension_server()
    {
        await PointAsync();
        await RegisterAsync(Authority);
        await ApiFixture.SendAsync(_api.Client(_api.Authority.Issue("eve", "staff")), HttpMethod.Get, Widgets, null,
            HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Discovery_and_schemas_contain_the_group_after_its_server_has_answered()
    {
        await PointAsync();
        await RegisterAsync(Authority);
        await UntilAvailableIsAsync("True", "Passed");
        Assert.Contains("\"acme.com\"", (await _api.GetAsync("/apis")).ToJsonString(), StringComparison.Ordinal);
        Assert.Equal("acme.com/v1", (string?)(await _api.GetAsync("/apis/acme.com"))["preferredVersion"]!["groupVersion"]);
        JsonNode all = await _api.GetAsync("/apis", accept: "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList");
        JsonNode group = all["items"]!.AsArray().Single(item => (string?)item!["metadata"]!["name"] == "acme.com")!;
        JsonNode widgets = group["versions"]![0]!["resources"]![0]!;
        Assert.Equal("widgets", (string?)widgets["resource"]);
        Assert.Equal("status", (string?)widgets["subresources"]![0]!["subresource"]);
        Assert.Equal("/openapi/v3/apis/acme.com/v1?hash=ABC",
            (string?)(await _api.GetAsync("/openapi/v3"))["paths"]!["apis/acme.com/v1"]!["serverRelativeURL"]);
    }

    [Fact]
    public async Task Events_of_a_watch_are_forwarded_without_delay()
    {
        await PointAsync();
        await RegisterAsync(Authority);
        await using WatchReader watch = await WatchReader.OpenAsync(_api.Admin, Widgets + "?watch=1");
        Assert.Equal(1, (int)(await watch.NextAsync())!["object"]!["n"]!);
        _second.SetResult();
        Assert.Equal(2, (int)(await watch.NextAsync())!["object"]!["n"]!);
    }

    [Fact]
    public async Task Unreachable_server_gives_503_with_the_reason_until_it_answers_again()
    {
        await RegisterAsync(Authority);
        JsonNode condition = await UntilAvailableIsAsync("False", "MissingEndpoints");
        Assert.Contains("no endpoints available", (string?)condition["message"], StringComparison.Ordinal);
        JsonNode refused = await _api.GetAsync(Widgets, HttpStatusCode.ServiceUnavailable);
        Assert.Contains("the API server behind APIService v1.acme.com does not answer", (string?)refused["message"],
            StringComparison.Ordinal);
        await PointAsync();
        await UntilAvailableIsAsync("True", "Passed");
    }

    [Fact]
    public async Task Server_with_a_certificate_of_another_authority_is_rejected()
    {
        await PointAsync();
        await RegisterAsync($"\"caBundle\":\"{Convert.ToBase64String(Encoding.ASCII.GetBytes(new TestAuthority().AuthorityPem))}\"");
        await UntilAvailableIsAsync("False", "FailedDiscoveryCheck");
        await _api.GetAsync(Widgets, HttpStatusCode.ServiceUnavailable);
    }

    [Fact]
    public async Task Extension_servers_can_read_which_callers_to_trust()
    {
        _api.Queen.AcceptsStartupWrites = true;
        JsonNode? data = null;
        await Poll.UntilAsync(async () =>
        {
            using HttpResponseMessage answer = await _api.Admin.GetAsync(
                new Uri("/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication", UriKind.Relative));
            if (answer.IsSuccessStatusCode) data = JsonNode.Parse(await answer.Content.ReadAsStringAsync())!["data"];
            return data is not null;
        }, "the ConfigMap for extension servers");
        Assert.Equal("""["q1"]""", (string?)data!["requestheader-allowed-names"]);
        Assert.Equal(_api.Authority.AuthorityPem, (string?)data["requestheader-client-ca-file"]);
    }
}
