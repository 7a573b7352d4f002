using System.Collections.Concurrent;
using System.Net;
using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Hive.Objects;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Hive.Drone.Tests;

/// <summary>The server answers with the status in its path, and redirects to the rest of it.</summary>
public sealed class HttpProbeTests : IAsyncLifetime, IDisposable
{
    private readonly HttpProbe _probe = new();
    private readonly ConcurrentQueue<Dictionary<string, string>> _requests = new();
    private WebApplication _server = null!;

    [Theory]
    [InlineData("/302/200", OrderResult.Done, 2)]
    [InlineData("/301/307/500", OrderResult.Refused, 3)]
    [InlineData("/302/302/302/302/302/302/302/302/302/200", OrderResult.Done, 10)]
    [InlineData("/302/302/302/302/302/302/302/302/302/302/200", OrderResult.Refused, 10)]
    public async Task Redirects_on_the_same_host_are_followed(string path, OrderResult result, int requests)
    {
        Assert.Equal(result, (await GetAsync(path)).Result);
        Assert.Equal(requests, _requests.Count);
        Assert.DoesNotContain(_requests, headers => headers.ContainsKey("Cookie"));
    }

    [Fact]
    public async Task Redirect_to_another_host_succeeds_with_a_warning()
    {
        OrderOutcome outcome = await GetAsync("/302/away");

        Assert.Equal((OrderResult.Done, "ProbeWarning"), (outcome.Result, Assert.Single(outcome.Warnings).Reason));
        Assert.Single(_requests);
    }

    [Fact]
    public async Task Headers_of_the_pod_replace_the_defaults()
    {
        await GetAsync("/200");
        await GetAsync("/200", false, new() { Name = "user-agent", Value = "mine" }, new() { Name = "Accept" },
            new() { Name = "Host", Value = "site.test" }, new() { Name = "Content-Type", Value = "text/plain" });

        (Dictionary<string, string> usual, Dictionary<string, string> own) = (_requests.First(), _requests.Last());
        Assert.Equal(("kube-probe/1.36", "*/*"), (usual["User-Agent"], usual["Accept"]));
        Assert.Equal(("mine", "site.test", "text/plain"), (own["User-Agent"], own["Host"], own["Content-Type"]));
        Assert.DoesNotContain("Accept", own.Keys);
    }

    [Fact]
    public async Task Hook_succeeds_with_any_status()
    {
        Assert.Equal(OrderResult.Done, (await GetAsync("/500", isHook: true)).Result);
        Assert.Equal("kube-lifecycle/1.36", _requests.Single()["User-Agent"]);
    }

    public Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(AnswerAsync);
        return _server.StartAsync();
    }

    public Task DisposeAsync() => _server.DisposeAsync().AsTask();

    public void Dispose() => _probe.Dispose();

    private Task AnswerAsync(HttpContext http)
    {
        _requests.Enqueue(http.Request.Headers.ToDictionary(header => header.Key, header => $"{header.Value}"));
        string path = http.Request.Path.Value!;
        http.Response.StatusCode = int.Parse(path.AsSpan(1, 3), System.Globalization.CultureInfo.InvariantCulture);
        http.Response.Headers.Location = path[4..] == "/away" ? $"http://localhost:{http.Connection.LocalPort}/200" : path[4..];
        http.Response.Headers.SetCookie = "seen=1; Path=/";
        return Task.CompletedTask;
    }

    private Task<OrderOutcome> GetAsync(string path, bool isHook = false, params HTTPHeader[] headers) =>
        _probe.GetAsync(new Uri(_server.Urls.Single() + path), headers, isHook, TimeSpan.FromSeconds(60), CancellationToken.None);
}
