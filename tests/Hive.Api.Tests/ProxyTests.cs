using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>
/// HTTP requests to pods and Services through the API. A test server replaces the drone and returns
/// the request that it received.
/// </summary>
public sealed class ProxyTests(ApiFixture api) : IClassFixture<ApiFixture>, IAsyncLifetime
{
    private const string Space = "/api/v1/namespaces/default";
    private readonly string _name = UniqueName.Next("p");
    private WebApplication _drone = null!;
    private string _dialled = "";

    public async Task InitializeAsync()
    {
        _drone = await DroneDoor.StartAsync(api.Authority, _name, ServeAsync);
        await api.PostAsync("/api/v1/nodes", DroneDoor.NodeBody(_name, _drone));
        await api.PostAsync(Space + "/pods",
            $$$"""{"metadata":{"name":"{{{_name}}}"},"spec":{"nodeName":"{{{_name}}}","containers":[{"name":"c","image":"i","ports":[{"containerPort":8080}]}]}}""");
        await api.PatchAsync($"{Space}/pods/{_name}/status", """{"status":{"phase":"Running","podIP":"10.9.8.7"}}""");
    }

    public async Task DisposeAsync() => await _drone.DisposeAsync();

    [Fact]
    public async Task Pod_gets_the_path_query_and_body_but_not_the_credentials()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{Space}/pods/{_name}:81/proxy/a%20b/?x=1")
        {
            Content = new StringContent("body"),
        };
        request.Headers.TryAddWithoutValidation("X-Own", "kept");
        request.Headers.TryAddWithoutValidation("Authorization", "Basic c2VjcmV0");
        string asked = await (await api.Admin.SendAsync(request)).Content.ReadAsStringAsync();
        Assert.StartsWith("POST /a%20b/?x=1 HTTP/1.1\r\n", asked, StringComparison.Ordinal);
        Assert.Contains("X-Own: kept\r\n", asked, StringComparison.Ordinal);
        Assert.DoesNotContain("c2VjcmV0", asked, StringComparison.Ordinal);
        Assert.EndsWith("body", asked, StringComparison.Ordinal);
        Assert.Equal($"/dial/default/{_name}/81", _dialled);
    }

    [Fact]
    public async Task Path_without_a_slash_is_redirected_so_that_relative_links_work()
    {
        HttpResponseMessage answer = await api.Admin.GetAsync(new Uri($"{Space}/pods/{_name}/proxy?x=1", UriKind.Relative));
        // The client follows the redirect, and the request reaches the root path at the first port of the pod.
        Assert.StartsWith("GET /?x=1 HTTP/1.1\r\n", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal($"/dial/default/{_name}/8080", _dialled);
    }

    [Fact]
    public async Task Service_is_reached_by_the_number_or_name_of_its_port()
    {
        await api.PostAsync(Space + "/services",
            $$$"""{"metadata":{"name":"{{{_name}}}"},"spec":{"ports":[{"name":"web","port":80,"targetPort":8080}]}}""");
        JsonNode none = await api.GetAsync($"{Space}/services/{_name}:80/proxy/", HttpStatusCode.ServiceUnavailable);
        Assert.Equal($"no endpoints available for service \"{_name}:80\"", (string?)none["message"]);
        await api.PostAsync(Space + "/endpoints",
            $$$"""{"metadata":{"name":"{{{_name}}}"},"subsets":[{"addresses":[{"ip":"10.9.8.7","targetRef":{"kind":"Pod","name":"{{{_name}}}","namespace":"default"}}],"ports":[{"name":"web","port":8080}]}]}""");
        foreach (string port in new[] { "80", "web" })
        {
            Assert.StartsWith("GET /z HTTP/1.1", (await api.GetAsync($"{Space}/services/{_name}:{port}/proxy/z")).ToString(),
                StringComparison.Ordinal);
            Assert.Equal($"/dial/default/{_name}/8080", _dialled);
        }
        JsonNode wrong = await api.GetAsync($"{Space}/services/{_name}:81/proxy/", HttpStatusCode.ServiceUnavailable);
        Assert.Equal($"no service port 81 found for service \"{_name}\"", (string?)wrong["message"]);
    }

    [Fact]
    public async Task Links_in_a_compressed_page_are_rewritten_to_the_proxy_path()
    {
        string own = $"{Space}/pods/{_name}:81/proxy";
        HttpResponseMessage answer = await api.Admin.GetAsync(new Uri($"{own}/page", UriKind.Relative));
        Assert.Equal($"""<a href="{own}/rooted">one</a> <a href="relative">two</a>""", await answer.Content.ReadAsStringAsync());
    }

    private async Task ServeAsync(HttpContext context)
    {
        _dialled = context.Request.Path;
        context.Response.Headers.Upgrade = "tcp";
        await using Stream queen = await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
        var asked = new StringBuilder();
        byte[] buffer = new byte[4096];
        do asked.Append(Encoding.ASCII.GetString(buffer, 0, await queen.ReadAsync(buffer)));
        while (!asked.ToString().Contains("\r\n\r\n", StringComparison.Ordinal)
            || (asked.ToString().StartsWith("POST", StringComparison.Ordinal) && !asked.ToString()
                .EndsWith("body", StringComparison.Ordinal)));
        if (asked.ToString().StartsWith("GET /page ", StringComparison.Ordinal))
        {
            byte[] page = Compressed("""<a href="/rooted">one</a> <a href="relative">two</a>""");
            await queen.WriteAsync(Encoding.ASCII.GetBytes(
                $"HTTP/1.1 200 OK\r\nContent-Type: text/html; charset=utf-8\r\nContent-Encoding: gzip\r\nConnection: close\r\nContent-Length: {page.Length}\r\n\r\n"));
            await queen.WriteAsync(page);
            return;
        }
        await queen.WriteAsync(Encoding.ASCII.GetBytes(
            $"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nConnection: close\r\nContent-Length: {asked.Length}\r\n\r\n{asked}"));
    }

    private static byte[] Compressed(string text)
    {
        var result = new MemoryStream();
        using (var gzip = new GZipStream(result, CompressionMode.Compress)) gzip.Write(Encoding.UTF8.GetBytes(text));
        return result.ToArray();
    }
}
