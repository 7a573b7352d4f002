using System.Net;
using Hive.Api.Tests.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Xunit;

namespace Hive.Api.Tests;

public sealed class DnsForwardTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    [Fact]
    public async Task Forward_passes_over_an_unreachable_node_and_one_without_DNS()
    {
        await using WebApplication stopped = await StartAsync("a", SwitchAsync);
        await stopped.StopAsync();
        await using WebApplication withoutDns = await StartAsync("b", RefuseAsync);
        using HttpResponseMessage refusal = await ForwardAsync();
        Assert.Contains("no cluster DNS", await refusal.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        await using WebApplication working = await StartAsync("c", SwitchAsync);
        using HttpResponseMessage answer = await ForwardAsync();

        Assert.Equal(HttpStatusCode.SwitchingProtocols, answer.StatusCode);
    }

    private static Task SwitchAsync(HttpContext context) => context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();

    private static Task RefuseAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsync("no cluster DNS");
    }

    private async Task<WebApplication> StartAsync(string node, RequestDelegate serve)
    {
        WebApplication drone = await DroneDoor.StartAsync(api.Authority, node, serve);
        await api.PostAsync("/api/v1/nodes", DroneDoor.NodeBody(node, drone));
        await api.PatchAsync($"/api/v1/nodes/{node}/status", """{"status":{"conditions":[{"type":"Ready","status":"True"}]}}""");
        return drone;
    }

    private async Task<HttpResponseMessage> ForwardAsync()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/api/v1/namespaces/kube-system/pods/hive:dns/portforward");
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.ParseAdd("SPDY/3.1");
        return await api.Admin.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
