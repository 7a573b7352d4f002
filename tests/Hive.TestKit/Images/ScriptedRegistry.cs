using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Hive.Images;
using Hive.Images.Registries;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Hive.TestKit;

/// <summary>A registry on loopback, with one image <c>shop:1</c>. A test can answer any request in its place.</summary>
public sealed class ScriptedRegistry : IAsyncDisposable
{
    private const string LayerType = "\"mediaType\":\"application/vnd.oci.image.layer.v1.tar\"";
    private readonly WebApplication _server;

    private ScriptedRegistry(Socket? socket, SslServerAuthenticationOptions? tls)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener =>
        {
            if (tls is not null) listener.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(tls) });
        }));
        if (socket is not null) builder.WebHost.UseSockets(sockets => sockets.CreateBoundListenSocket = _ => socket);
        _server = builder.Build();
        _server.Run(ServeAsync);
    }

    /// <summary>The two layers of the image.</summary>
    public static byte[][] Layers { get; } = [TestLayers.Of(TestLayers.File("base")),
        TestLayers.Of(TestLayers.File("big", new byte[300_000]))];

    /// <summary>By tag or digest.</summary>
    public ConcurrentDictionary<string, byte[]> Content { get; } = new(StringComparer.Ordinal);

    /// <summary>Returns true if it has answered.</summary>
    public Func<HttpContext, Task<bool>> Intercept { get; set; } = _ => Task.FromResult(false);

    public bool TellsDigests { get; set; }

    /// <summary>The paths whose content was sent.</summary>
    public ConcurrentQueue<string> Served { get; } = new();

    /// <summary>The requests that Docker Hub would count against its limit.</summary>
    public int Counted => Served.Count(path => path.Contains("/manifests/", StringComparison.Ordinal));

    public ConcurrentQueue<(string Path, string Authorization)> Requests { get; } = new();
    public Uri Address => new(_server.Urls.Single());
    public RemoteImage Image => new(Address.Authority, "shop", "1");

    /// <param name="socket">A bound socket, which the registry takes over. By default it takes a free port.</param>
    public static async Task<ScriptedRegistry> StartAsync(Socket? socket = null, SslServerAuthenticationOptions? tls = null)
    {
        var registry = new ScriptedRegistry(socket, tls);
        registry.Publish("1", TestLayers.Config([], Layers), Layers);
        await registry._server.StartAsync();
        return registry;
    }

    public static bool AsksForBigLayer(HttpContext http) =>
        http.Request.Path.Value!.EndsWith(Digest.Of(Layers[1]).Hex, StringComparison.Ordinal);

    /// <returns>The manifest's members in an index.</returns>
    public string Publish(string tag, byte[] config, byte[][] layers)
    {
        Content[tag] = Encoding.UTF8.GetBytes($$"""
            {"schemaVersion":2,"config":{"mediaType":"application/vnd.oci.image.config.v1+json",{{Add(config)}}},
             "layers":[{{string.Join(',', layers.Select(layer => $"{{{LayerType},{Add(layer)}}}"))}}]}
            """);
        return Add(Content[tag]);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private string Add(byte[] blob)
    {
        Content[Digest.Of(blob).ToString()] = blob;
        return string.Create(CultureInfo.InvariantCulture, $"\"digest\":\"{Digest.Of(blob)}\",\"size\":{blob.Length}");
    }

    private async Task ServeAsync(HttpContext http)
    {
        Requests.Enqueue((http.Request.Path + http.Request.QueryString, http.Request.Headers.Authorization.ToString()));
        if (await Intercept(http)) return;
        if (!Content.TryGetValue(Path.GetFileName(http.Request.Path.Value!), out byte[]? bytes))
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }
        if (TellsDigests) http.Response.Headers["Docker-Content-Digest"] = Digest.Of(bytes).ToString();
        string kind = bytes.AsSpan().IndexOf("\"manifests\""u8) < 0 ? "manifest" : "index";
        (http.Response.ContentType, http.Response.ContentLength) = ($"application/vnd.oci.image.{kind}.v1+json", bytes.Length);
        if (HttpMethods.IsHead(http.Request.Method)) return;
        Served.Enqueue(http.Request.Path.Value!);
        await http.Response.Body.WriteAsync(bytes);
    }
}
