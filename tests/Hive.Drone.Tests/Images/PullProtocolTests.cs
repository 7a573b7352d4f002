using System.Net;
using System.Text;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Images;
using Hive.Images.Manifests;
using Hive.Images.Registries;
using Hive.Images.Store;
using Hive.Objects;
using Hive.Platform.Outside;
using Hive.TestKit;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Hive.Drone.Tests.Images;

/// <summary>Pulls from registries that use tokens and redirects, or that fail.</summary>
public sealed class PullProtocolTests : IAsyncLifetime, IDisposable
{
    private static readonly byte[] Big = ScriptedRegistry.Layers[1];
    private static readonly RegistryAccess Member = new() { Login = new NetworkCredential("reader", "secret") };
    private readonly StoreFolder _store = new();
    private ScriptedRegistry _registry = null!;
    private ImagePuller _puller = null!;

    public async Task InitializeAsync() => (_registry, _puller) = (await ScriptedRegistry.StartAsync(), new ImagePuller(_store.Store));

    public async Task DisposeAsync() => await _registry.DisposeAsync();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Login_is_exchanged_for_a_token_again_when_that_has_expired()
    {
        int issued = 0;
        _registry.Intercept = async http =>
        {
            if (http.Request.Headers.Authorization == (ScriptedRegistry.AsksForBigLayer(http) ? "Bearer t2" : "Bearer t1")) return false;
            if (http.Request.Path == "/token") await http.Response.WriteAsync($$"""{"access_token":"t{{++issued}}"}""");
            else
            {
                http.Response.StatusCode = StatusCodes.Status401Unauthorized;
                http.Response.Headers.WWWAuthenticate = $"Bearer realm=\"{_registry.Address}token\",service=\"a b\"";
            }
            return true;
        };

        await PullAsync(Member);

        Assert.Equal([("/token?service=a%20b&scope=repository%3Ashop%3Apull", "Basic cmVhZGVyOnNlY3JldA==")],
            _registry.Requests.Where(request => request.Path.StartsWith("/token", StringComparison.Ordinal)).Distinct());
        Assert.Equal(2, issued);
    }

    [Fact]
    public async Task Server_behind_a_redirect_gets_no_login()
    {
        await using ScriptedRegistry storage = await ScriptedRegistry.StartAsync();
        _registry.Intercept = http =>
        {
            if (http.Request.Headers.Authorization.Count == 0) return AskForLogin(http);
            if (ScriptedRegistry.AsksForBigLayer(http)) http.Response.Redirect(new Uri(storage.Address, http.Request.Path).ToString());
            return Task.FromResult(ScriptedRegistry.AsksForBigLayer(http));
        };

        await PullAsync(Member);

        Assert.Equal("", Assert.Single(storage.Requests).Authorization);
    }

    [Fact]
    public async Task Mirrors_are_tried_in_order_and_get_no_login()
    {
        await using ScriptedRegistry closed = await ScriptedRegistry.StartAsync(), open = await ScriptedRegistry.StartAsync();
        closed.Intercept = AskForLogin;

        StoredImage image = await PullAsync(Member with { Mirrors = [closed.Address, open.Address] });

        Assert.Contains(_registry.Image.ToString(), image.Names);
        Assert.Empty(_registry.Requests);
        Assert.Equal($"/v2/shop/manifests/1?ns={_registry.Image.Registry}", closed.Requests.First().Path);
        Assert.All(closed.Requests.Concat(open.Requests), request => Assert.Equal("", request.Authorization));
    }

    [Fact]
    public async Task Registry_is_asked_if_its_mirror_lacks_the_image()
    {
        await using ScriptedRegistry mirror = await ScriptedRegistry.StartAsync();
        mirror.Content.Clear();

        Assert.Equal("base big", await _store.PathsAsync(await PullAsync(new RegistryAccess { Mirrors = [mirror.Address] })));
    }

    [Fact]
    public async Task Proxy_is_used_except_for_loopback()
    {
        // The scripted registry also answers requests for other hosts, as a proxy does. So this name is never resolved.
        await using ScriptedRegistry proxy = await ScriptedRegistry.StartAsync();
        var access = new RegistryAccess { Proxy = new ProxyRules($"{proxy.Address}", $"{proxy.Address}", "") };
        await PullAsync(access);
        Assert.Empty(proxy.Requests);

        await _puller.PullAsync(new RemoteImage("registry.invalid", "shop", "1"),
            access with { Mirrors = [new Uri("http://registry.invalid")] }, default);

        Assert.NotEmpty(proxy.Requests);
    }

    [Fact]
    public async Task Index_gives_the_image_for_the_platform_and_names_the_others()
    {
        byte[][] forArm = [TestLayers.Of(TestLayers.File("arm"))];
        _registry.Content["1"] = Encoding.UTF8.GetBytes($$$"""
            {"schemaVersion":2,"manifests":[
             { {{{_registry.Publish("a", TestLayers.Config([], Big), [Big])}}},"platform":{"os":"linux","architecture":"amd64"}},
             { {{{_registry.Publish("b", TestLayers.Config([], forArm), forArm)}}},
               "platform":{"os":"linux","architecture":"arm64","variant":"v8"}}]}
            """);

        var failure = await Assert.ThrowsAsync<ImageException>(() =>
            PullAsync(new RegistryAccess { Platform = new ImagePlatform("linux", "s390x") }));
        StoredImage image = await PullAsync(new RegistryAccess { Platform = new ImagePlatform("linux", "arm64") });

        Assert.Equal("arm", await _store.PathsAsync(image));
        Assert.Contains($"{_registry.Image.Registry}/shop@{Digest.Of(_registry.Content["1"])}", image.Names);
        Assert.EndsWith("exists for linux/amd64, linux/arm64/v8", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Interrupted_download_is_completed(bool hasRanges)
    {
        _registry.Intercept = async http =>
        {
            if (!ScriptedRegistry.AsksForBigLayer(http)) return false;
            long from = http.Request.GetTypedHeaders().Range?.Ranges.Single().From ?? 0;
            if (from > 0 && !hasRanges) return false;
            // The server closes the connection, because the answer is shorter than it has announced.
            (http.Response.StatusCode, http.Response.ContentLength) = (from > 0 ? 206 : 200, Big.Length - from);
            await http.Response.Body.WriteAsync(Big.AsMemory((int)from, (int)Math.Min(Big.Length / 12, Big.Length - from)));
            return true;
        };

        Assert.Equal("base big", await _store.PathsAsync(await PullAsync(new RegistryAccess())));
    }

    [Fact]
    public async Task Interrupted_configuration_is_completed()
    {
        _registry.Intercept = async http =>
        {
            string path = http.Request.Path.Value!;
            if (!path.Contains("/blobs/", StringComparison.Ordinal) || http.Request.Headers.Range.Count > 0) return false;
            byte[] blob = _registry.Content[Path.GetFileName(path)];
            http.Response.ContentLength = blob.Length;
            await http.Response.Body.WriteAsync(blob.AsMemory(0, 20));
            return true;
        };

        Assert.Equal("base big", await _store.PathsAsync(await PullAsync(new RegistryAccess())));
    }

    [Theory]
    [InlineData("changed", "a layer is damaged")]
    [InlineData("longer", "larger than its manifest says")]
    [InlineData("shorter", "ended after 100 of")]
    [InlineData("other content", "an unpacked layer is damaged")]
    [InlineData("other manifest", "the manifest is damaged")]
    [InlineData("huge manifest", "is larger than")]
    public async Task Damaged_image_is_refused_and_leaves_nothing(string damage, string reason)
    {
        RemoteImage image = _registry.Image;
        string big = Digest.Of(Big).ToString();
        if (damage == "changed") _registry.Content[big] = [.. Big[..^1], 1];
        if (damage == "longer") _registry.Content[big] = [.. Big, 0];
        if (damage == "shorter") _registry.Content[big] = Big[..100];
        if (damage == "other content") _registry.Publish("1", TestLayers.Config([], Big), [ScriptedRegistry.Layers[0]]);
        if (damage == "other manifest") (_registry.Content[big], image) = (_registry.Content["1"], image with { TagOrDigest = big });
        if (damage == "huge manifest") _registry.Content["1"] = new byte[ImageLimits.DocumentBytes + 1];

        var failure = await Assert.ThrowsAsync<ImageException>(() => _puller.PullAsync(image, new RegistryAccess(), default));

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
        Assert.Empty(_store.Content);
        Assert.Empty(_store.Store.All);
    }

    [Fact]
    public async Task Long_pull_shows_in_an_event_and_leaves_nothing_if_it_is_cancelled()
    {
        _registry.Intercept = async http =>
        {
            if (ScriptedRegistry.AsksForBigLayer(http)) await Task.Delay(Timeout.Infinite, http.RequestAborted);
            return false;
        };
        using var stop = new CancellationTokenSource(Poll.Limit);
        Pod pod = TestPods.Web("web");
        var desired = new DesiredPod(new PodUid("u"), pod, new Revision(1));
        var order = new Order.EnsureImage(desired.Uid, 1, "", desired, "web", "shop", PullPolicy.Always, true);
        string? told = null;
        var events = new PullEvents(_ => _puller.ProgressOf(_registry.Image)?.ToString(), news =>
        {
            told = news.Message;
            if (told.Contains("1 of 2", StringComparison.Ordinal)) stop.Cancel();
        }, TimeProvider.System);

        async Task<OrderOutcome> RunAsync() =>
            OrderOutcome.Done with { Value = (await _puller.PullAsync(_registry.Image, new(), stop.Token)).Id };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => events.DuringAsync(order, RunAsync()));

        Assert.Equal("Pulling image \"shop\": 0.0 of 0.3 MB received, 1 of 2 layers unpacked", told);
        Assert.Empty(_store.Content);
    }

    [Fact]
    public async Task Pulls_of_one_image_download_each_layer_once()
    {
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => PullAsync(new RegistryAccess())));

        Assert.Single(_registry.Requests, request => request.Path.EndsWith(Digest.Of(Big).Hex, StringComparison.Ordinal));
    }

    private static Task<bool> AskForLogin(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status401Unauthorized;
        http.Response.Headers.WWWAuthenticate = "Basic realm=\"private\"";
        return Task.FromResult(true);
    }

    private Task<StoredImage> PullAsync(RegistryAccess access) => _puller.PullAsync(_registry.Image, access, default);
}
