using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Each test has a confined namespace with an editor, and a neighbour that serves a host and a wildcard.</summary>
public sealed class ConfinementTests(ApiFixture api) : IClassFixture<ApiFixture>, IAsyncLifetime
{
    private const string Web = "containers: [{name: c, image: 'web:1'}]", Port = "ports: [{port: 80}]";
    private readonly string _space = $"n{Guid.NewGuid():N}";

    private string Neighbour => _space + "-b";

    public async Task InitializeAsync()
    {
        await api.PostAsync("/api/v1/namespaces", $$"""{"metadata": {"name": "{{_space}}", "labels": {"hive.io/confined": "true"} } }""");
        await api.PostAsync("/api/v1/namespaces", $$"""{"metadata": {"name": "{{Neighbour}}"} }""");
        await api.PostAsync($"/apis/rbac.authorization.k8s.io/v1/namespaces/{_space}/rolebindings", """
            {"metadata": {"name": "ed"}, "roleRef": {"kind": "ClusterRole", "name": "edit"}, "subjects": [{"kind": "User", "name": "ed"}]}
            """);
        Assert.Equal("", await WriteAsync(Neighbour, "ingresses", "rules: [{host: shop.DOMAIN}, {host: '*.lab.DOMAIN'}]", user: null));
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("pods", $"hostNetwork: true, {Web}", "host namespaces")]
    [InlineData(
        "pods", "containers: [{name: c, image: 'hive.io/host:1'}]", "violates PodSecurity \"baseline:latest\": the node's file system")]
    [InlineData("pods", $"priorityClassName: system-node-critical, {Web}", "priority class")]
    [InlineData("pods", $"volumes: [{{name: v, nfs: {{server: nas, path: /}}}}], {Web}", "NFS")]
    [InlineData("services", $"externalIPs: [192.0.2.1], {Port}", "externalIPs")]
    [InlineData("services", "type: ExternalName, externalName: db.b.svc.cluster.local", "external name")]
    [InlineData("ingresses", "rules: [{host: shop.DOMAIN}]", "belongs to another namespace")]
    [InlineData("ingresses", "rules: [{host: x.lab.DOMAIN}]", "belongs to another namespace")]
    [InlineData("ingresses", "rules: [{host: '*.DOMAIN'}]", "belongs to another namespace")]
    [InlineData("ingresses", "rules: [{host: own.DOMAIN}], tls: [{hosts: [shop.DOMAIN], secretName: s}]", "belongs to another namespace")]
    [InlineData("ingresses", "rules: [{host: own.DOMAIN}], tls: [{secretName: s}]", "all hosts")]
    [InlineData("ingresses", "defaultBackend: {service: {name: web, port: {number: 80}}}", "all hosts")]
    public async Task Editor_is_refused(string plural, string spec, string words)
    {
        string answer = await WriteAsync(_space, plural, spec);

        Assert.StartsWith("Forbidden", answer, StringComparison.Ordinal);
        Assert.Contains(words, answer, StringComparison.Ordinal);
        Assert.DoesNotContain(Neighbour, answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ordinary_application_is_admitted_and_its_pod_stays_marked()
    {
        Assert.Equal("", await WriteAsync(_space, "pods", Web));
        Assert.Equal("", await WriteAsync(_space, "services", $"type: LoadBalancer, {Port}"));
        Assert.Equal("", await WriteAsync(_space, "ingresses", "rules: [{host: own.DOMAIN}]"));

        JsonNode pod = await api.PatchAsync(PathOf(_space, "pods"), """{"metadata": {"annotations": null}}""");

        Assert.Equal("true", (string?)pod["metadata"]!["annotations"]!["hive.io/confined"]);
    }

    [Fact]
    public async Task Editor_can_keep_an_external_address_of_an_administrator_but_not_widen_it()
    {
        const string External = "externalIPs: [192.0.2.1]";
        Assert.StartsWith("only an", await WriteAsync(_space, "services", $"{External}, {Port}", user: null), StringComparison.Ordinal);

        Assert.Equal("", await WriteAsync(_space, "services", $"{External}, {Port}"));
        Assert.StartsWith(
            "Forbidden", await WriteAsync(_space, "services", $"{External}, ports: [{{port: 443}}]"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Editor_cannot_change_the_path_of_an_administrators_rule_for_all_hosts()
    {
        static string Rule(string path) =>
            $$"""rules: [{http: {paths: [{path: {{path}}, pathType: Prefix, backend: {service: {name: web, port: {number: 80} } } }]} }]""";
        Assert.StartsWith("only an", await WriteAsync(_space, "ingresses", Rule("/blog"), user: null), StringComparison.Ordinal);

        Assert.StartsWith("Forbidden", await WriteAsync(_space, "ingresses", Rule("/login")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Guest_below_a_wildcard_does_not_become_the_holder_of_its_host()
    {
        await api.PatchAsync(Objects.ClusterSettings.Route, $$"""{"acmeHosts": "*.lab.{{_space}}.test={{Neighbour}}"}""");
        const string Rule = "{host: x.lab.DOMAIN}";
        Assert.StartsWith("only an", await WriteAsync(_space, "ingresses", $"rules: [{Rule}]", user: null), StringComparison.Ordinal);

        Assert.StartsWith("Forbidden", await WriteAsync(_space, "ingresses", $"rules: [{Rule}, {Rule}]"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("type: LoadBalancer, ports: [{port: 30054}]")]
    [InlineData("type: NodePort, ports: [{port: 80, nodePort: 30054}]")]
    public async Task Service_cannot_have_the_host_port_of_a_neighbour(string spec)
    {
        const string Pod = "containers: [{name: c, image: 'web:1', ports: [{containerPort: 80, hostPort: 30054}]}]";
        Assert.Equal("", await WriteAsync(Neighbour, "pods", Pod, user: null));

        string answer = await WriteAsync(_space, "services", spec);

        Assert.Matches("^Forbidden.*30054/TCP, which is a host port", answer);
    }

    [Fact]
    public async Task Holder_can_share_its_hosts()
    {
        await api.PatchAsync(
            PathOf(Neighbour, "ingresses"), $$"""{"metadata": {"annotations": {"hive.io/share-hosts": "x, {{_space}}"} } }""");

        Assert.Equal("", await WriteAsync(_space, "ingresses", "rules: [{host: shop.DOMAIN}, {host: x.lab.DOMAIN}]"));
    }

    [Fact]
    public async Task Unconfined_namespace_gets_a_foreign_host_with_a_warning() =>
        Assert.StartsWith("the host shop.",
            await WriteAsync("default", "ingresses", "rules: [{host: shop.DOMAIN}]", user: null), StringComparison.Ordinal);

    private static string PathOf(string space, string plural) =>
        $"/{(plural == "ingresses" ? "apis/networking.k8s.io" : "api")}/v1/namespaces/{space}/{plural}/one";

    /// <summary>Returns the refusal, or the warnings.</summary>
    private async Task<string> WriteAsync(string space, string plural, string spec, string? user = "ed")
    {
        string type =
            plural switch { "pods" => "v1, kind: Pod", "services" => "v1, kind: Service", _ => "networking.k8s.io/v1, kind: Ingress" };
        string text = $"--- {{apiVersion: {type}, metadata: {{name: one}}, spec: {{{spec}}}}}";
        using var request = new HttpRequestMessage(HttpMethod.Patch, PathOf(space, plural) + "?fieldManager=test");
        text = text.Replace("DOMAIN", $"{_space}.test", StringComparison.Ordinal);
        request.Content = new StringContent(text, Encoding.UTF8, "application/apply-patch+yaml");
        if (user is not null) request.Headers.Add("Impersonate-User", user);
        using HttpResponseMessage answer = await api.Admin.SendAsync(request);
        return answer.StatusCode is HttpStatusCode.OK or HttpStatusCode.Created
            ? string.Concat(answer.Headers.Warning.Select(warning => warning.Text.Trim('"')))
            : $"{answer.StatusCode}: {JsonNode.Parse(await answer.Content.ReadAsStringAsync())!["message"]}";
    }
}
