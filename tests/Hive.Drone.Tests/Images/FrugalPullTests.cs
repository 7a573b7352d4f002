using System.Net;
using Hive.Images;
using Hive.Images.Registries;
using Hive.Images.Store;
using Hive.TestKit;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Hive.Drone.Tests.Images;

/// <summary>What a pull costs at a registry that counts requests or fails for a while.</summary>
public sealed class FrugalPullTests : IAsyncLifetime, IDisposable
{
    private readonly StoreFolder _store = new();
    private ScriptedRegistry _registry = null!;

    public async Task InitializeAsync() => (_registry = await ScriptedRegistry.StartAsync()).TellsDigests = true;

    public async Task DisposeAsync() => await _registry.DisposeAsync();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 3)]
    public async Task Stored_image_is_only_checked_if_the_registry_tells_digests(bool tellsDigests, int counted)
    {
        _registry.TellsDigests = tellsDigests;

        for (int pull = 0; pull < 3; pull++) await PullAsync();

        Assert.Equal(counted, _registry.Counted);
    }

    [Fact]
    public async Task Tag_follows_the_registry_to_another_image_and_back()
    {
        (string first, byte[] manifest) = ((await PullAsync()).Id, _registry.Content["1"]);
        _registry.Publish("1", TestLayers.Config([], ScriptedRegistry.Layers[0]), [ScriptedRegistry.Layers[0]]);
        Assert.NotEqual(first, (await PullAsync()).Id);
        _registry.Content["1"] = manifest;

        await PullAsync();

        Assert.Equal((first, 2), (_store.Store.Find($"{_registry.Image}")!.Id, _registry.Counted));
    }

    [Fact]
    public async Task Stored_image_still_needs_a_valid_login()
    {
        await PullAsync();
        Fail(_ => true, 403, "Docker-Content-Digest", $"{Digest.Of(_registry.Content["1"])}");

        Assert.EndsWith("was refused", (await Assert.ThrowsAsync<ImageException>(PullAsync)).Message);
    }

    [Theory]
    [InlineData(429, "Retry-After")]
    [InlineData(503, "Age")]
    public async Task Passing_failure_is_repeated(int status, string header)
    {
        int requests = 0;
        Fail(http => ScriptedRegistry.AsksForBigLayer(http) && ++requests < 3, status, header, "0");

        Assert.Equal("base big", await _store.PathsAsync(await PullAsync()));
    }

    [Fact]
    public async Task Rate_limit_is_named_with_its_end_and_finished_layers_stay()
    {
        Fail(ScriptedRegistry.AsksForBigLayer, 429, "Retry-After", "Fri, 01 Jan 2100 00:00:00 GMT");
        var failure = await Assert.ThrowsAsync<ImageException>(PullAsync);
        Assert.Contains("rate limit is reached, and ends at 2100-01-01 00:00:00Z", failure.Message);
        _registry.Intercept = _ => Task.FromResult(false);

        Assert.Equal("base big", await _store.PathsAsync(await PullAsync()));
        Assert.Single(_registry.Served, path => path.Contains(Digest.Of(ScriptedRegistry.Layers[0]).Hex));
    }

    [Fact]
    public async Task Moved_registry_gives_its_own_token_and_gets_no_login()
    {
        await using ScriptedRegistry moved = await ScriptedRegistry.StartAsync();
        _registry.Intercept = http =>
        {
            http.Response.Redirect(new Uri(moved.Address, http.Request.Path).ToString(), permanent: false, preserveMethod: true);
            return Task.FromResult(true);
        };
        moved.Intercept = async http =>
        {
            if (http.Request.Headers.Authorization == "Bearer moved") return false;
            if (http.Request.Path == "/token") await http.Response.WriteAsync("""{"token":"moved"}""");
            else (http.Response.StatusCode, http.Response.Headers.WWWAuthenticate) = (401, $"Bearer realm=\"{moved.Address}token\"");
            return true;
        };

        await PullAsync();

        Assert.Equal(["", "Bearer moved"], moved.Requests.Select(request => request.Authorization).Distinct());
        Assert.All(_registry.Requests, request => Assert.Equal("", request.Authorization));
    }

    private void Fail(Func<HttpContext, bool> applies, int status, string header, string value) => _registry.Intercept = http =>
    {
        bool fails = applies(http);
        if (fails) (http.Response.StatusCode, http.Response.Headers[header]) = (status, value);
        return Task.FromResult(fails);
    };

    private Task<StoredImage> PullAsync() => new ImagePuller(_store.Store)
        .PullAsync(_registry.Image, new RegistryAccess { Login = new NetworkCredential("reader", "secret") }, default);
}
