using System.Collections.Frozen;
using System.Reflection;
using System.Security.Cryptography;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Dashboard;

/// <summary>
/// Serves the dashboard's files below <c>/ui/</c>. They are part of the binary and must not load
/// anything from other servers.
/// </summary>
internal sealed class DashboardEndpoint : IEndpoint
{
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static readonly FrozenDictionary<string, (byte[] Content, string Type, string Tag)> Files = Load();

    public static bool Handles(string path) => path == "/ui" || path.StartsWith("/ui/", StringComparison.Ordinal);

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (!Handles(request.Path)) return false;
        HttpResponse response = request.Http.Response;
        if (!request.IsMethod("GET") && !request.IsMethod("HEAD"))
        {
            await request.RefuseAsync(StatusErrors.MethodNotAllowed);
            return true;
        }
        // The files refer to each other relative to their folder, so the address must end with a slash.
        if (request.Http.Request.Path == "/ui")
        {
            response.Redirect("/ui/");
            return true;
        }
        if (!Files.TryGetValue(request.Path == "/ui" ? "ui/index.html" : request.Path[1..], out var file))
        {
            await request.RefuseAsync(StatusErrors.PageNotFound);
            return true;
        }
        response.Headers.ContentSecurityPolicy = Policy;
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers["Referrer-Policy"] = "no-referrer";
        response.Headers.CacheControl = "no-cache";
        response.Headers.ETag = file.Tag;
        if (request.Http.Request.Headers.IfNoneMatch == file.Tag) response.StatusCode = StatusCodes.Status304NotModified;
        else await ResponseWriting.WriteAsync(request.Http, StatusCodes.Status200OK, file.Content, file.Type, request.Limits);
        return true;
    }

    private static FrozenDictionary<string, (byte[] Content, string Type, string Tag)> Load()
    {
        Assembly assembly = typeof(DashboardEndpoint).Assembly;
        var files = new Dictionary<string, (byte[], string, string)>(StringComparer.Ordinal);
        foreach (string name in assembly.GetManifestResourceNames().Where(name => name.StartsWith("ui/", StringComparison.Ordinal)))
        {
            using var content = new MemoryStream();
            using (Stream stored = assembly.GetManifestResourceStream(name)!) stored.CopyTo(content);
            byte[] bytes = content.ToArray();
            files.Add(name, (bytes, TypeOf(name), $"\"{Convert.ToHexStringLower(SHA256.HashData(bytes))[..16]}\""));
        }
        return files.ToFrozenDictionary(StringComparer.Ordinal);
    }

    private static string TypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".svg" => "image/svg+xml",
        _ => "application/octet-stream",
    };
}
