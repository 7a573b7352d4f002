using System.Net;
using System.Security.Cryptography;
using System.Text;
using Hive.Images.Manifests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Hive.Drone.Tests.Support;

/// <summary>A registry on loopback that serves one image with busybox, and demands a login.</summary>
public sealed class PrivateRegistry(WebApplication server, string manifestDigest, string imageId) : IAsyncDisposable
{
    public const string User = "reader";
    public const string Password = "open sesame";
    private const string ManifestType = "application/vnd.oci.image.manifest.v1+json";

    /// <summary>Host and port, as in the name of an image.</summary>
    public string Host => new Uri(server.Urls.Single()).Authority;

    public string Image => $"{Host}/team/shell:1";

    /// <summary>The same image by its digest.</summary>
    public string PinnedImage => $"{Host}/team/shell@{manifestDigest}";

    public string ImageId => imageId;

    /// <summary>True if the registry demands no login.</summary>
    public bool IsPublic { get; set; }

    /// <param name="mark">Gives the image another id than those that an engine has from other tests.</param>
    public static async Task<PrivateRegistry> StartAsync(string mark = "")
    {
        Dictionary<string, byte[]> content = await ContentAsync(mark);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        WebApplication server = builder.Build();
        var registry = new PrivateRegistry(server, Digest(content["1"]), Digest(content["config"]));
        server.Run(http => registry.ServeAsync(http, content));
        await server.StartAsync();
        return registry;
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private async Task ServeAsync(HttpContext http, Dictionary<string, byte[]> content)
    {
        string login = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Password}"));
        if (!IsPublic && http.Request.Headers.Authorization != login)
        {
            http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            http.Response.Headers.WWWAuthenticate = "Basic realm=\"private\"";
            return;
        }
        string path = http.Request.Path.Value!;
        if (!content.TryGetValue(Path.GetFileName(path), out byte[]? bytes))
        {
            http.Response.StatusCode = path == "/v2/" ? StatusCodes.Status200OK : StatusCodes.Status404NotFound;
            return;
        }
        http.Response.ContentType = path.Contains("/manifests/", StringComparison.Ordinal) ? ManifestType : "application/octet-stream";
        http.Response.ContentLength = bytes.Length;
        http.Response.Headers["Docker-Content-Digest"] = Digest(bytes);
        if (HttpMethods.IsGet(http.Request.Method)) await http.Response.Body.WriteAsync(bytes);
    }

    /// <summary>The layer, the configuration and the manifest by their digests, and the manifest by its tag.</summary>
    private static async Task<Dictionary<string, byte[]>> ContentAsync(string mark)
    {
        string tar = Path.Combine(Path.GetTempPath(), $"hive-layer-{Guid.NewGuid():n}.tar");
        await BusyboxRoot.WriteAsync(tar);
        byte[] layer = await File.ReadAllBytesAsync(tar);
        File.Delete(tar);
        byte[] config = Encoding.UTF8.GetBytes($$$"""
            {"architecture":"{{{ImagePlatform.OfThisMachine.Architecture}}}","os":"linux","config":{"Env":["PATH=/bin"]},
             "author":"{{{mark}}}","rootfs":{"type":"layers","diff_ids":["{{{Digest(layer)}}}"]}}
            """);
        byte[] manifest = Encoding.UTF8.GetBytes($$"""
            {"schemaVersion":2,"mediaType":"{{ManifestType}}",
             "config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":"{{Digest(config)}}","size":{{config.Length}}},
             "layers":[{"mediaType":"application/vnd.oci.image.layer.v1.tar","digest":"{{Digest(layer)}}","size":{{layer.Length}}}]}
            """);
        return new(new[] { layer, config, manifest }.ToDictionary(Digest)) { ["1"] = manifest, ["config"] = config };
    }

    private static string Digest(byte[] bytes) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(bytes));
}
