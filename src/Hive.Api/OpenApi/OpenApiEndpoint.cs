using System.Text.Json.Nodes;
using Hive.Api.Aggregation;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Api.OpenApi;

/// <summary>
/// The schema of the served API. Version 3 is an index of documents whose addresses contain their
/// hash. Version 2 is one document, as JSON or protobuf. The documents are created at the first
/// request after a change.
/// </summary>
public sealed class OpenApiEndpoint(ServedResources served, ExtensionServers extensions, ApiLimits limits) : IEndpoint
{
    private const string V3Root = "/openapi/v3";

    private volatile Documents? _documents;

    private sealed class Documents(ResourceCatalog catalog)
    {
        private string? _hash;

        public ResourceCatalog Catalog => catalog;
        public OpenApiV2 V2 { get; } = new(catalog, HiveVersion.Kubernetes);
        public string V2Hash => _hash ??= V2.Hash;
        public OpenApiV3 V3 { get; } = new(catalog, HiveVersion.Kubernetes);
    }

    private Documents Current()
    {
        ResourceCatalog catalog = served.Current;
        Documents? known = _documents;
        return known?.Catalog == catalog ? known : _documents = new Documents(catalog);
    }

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (!request.Path.StartsWith("/openapi/", StringComparison.Ordinal)) return false;
        if (!request.IsMethod("GET") && !request.IsMethod("HEAD")) await request.RefuseAsync(StatusErrors.MethodNotAllowed);
        else if (request.Path == "/openapi/v2") await AnswerV2Async(request);
        else if (request.Path == V3Root) await ResponseWriting.WriteAsync(request.Http, 200, Index(), MediaTypes.Json, limits);
        else if (request.Path.StartsWith(V3Root + "/", StringComparison.Ordinal))
        {
            await AnswerV3Async(request, request.Path[(V3Root.Length + 1)..]);
        }
        else return false;
        return true;
    }

    /// <summary>
    /// The index of this server's documents and those of extension servers.
    /// <see cref="AggregationEndpoint"/> forwards requests for the latter.
    /// </summary>
    private byte[] Index()
    {
        byte[] own = Current().V3.Index();
        (APIService Server, string Hash)[] others = [
            .. extensions.All.Select(server => (server, extensions.StateOf(server)?.OpenApiHash ?? ""))
                .Where(other => other.Item2.Length > 0)];
        if (others.Length == 0) return own;
        JsonNode index = DeepJson.Parse(own)!;
        foreach ((APIService server, string hash) in others)
        {
            string path = $"apis/{server.Spec.Group}/{server.Spec.Version}";
            index["paths"]![path] = new JsonObject { ["serverRelativeURL"] = $"{V3Root}/{path}?hash={hash}" };
        }
        return HiveJson.WriteNode(index);
    }

    private async ValueTask AnswerV2Async(ApiRequest request)
    {
        Documents documents = Current();
        bool protobuf = request.Accept.Contains(OpenApiV2.ProtobufAccept, StringComparison.Ordinal);
        if (IsKnown(request, $"\"{documents.V2Hash}{(protobuf ? "P" : "")}\"")) return;
        request.Http.Response.Headers.Vary = "Accept";
        // Clients up to 1.27 cannot parse the content type that they request, because '@' is not allowed in a media type.
        await ResponseWriting.WriteAsync(request.Http, 200, protobuf ? documents.V2.Protobuf : documents.V2.Json,
            protobuf ? "application/octet-stream" : MediaTypes.Json, limits);
    }

    private async ValueTask AnswerV3Async(ApiRequest request, string path)
    {
        if (!Current().V3.TryFind(path, out ReadOnlyMemory<byte> json, out string hash))
        {
            await request.RefuseAsync(StatusErrors.PageNotFound);
            return;
        }
        string asked = request.Query.Text("hash");
        if (asked.Length > 0 && asked != hash)
        {
            request.Http.Response.Redirect($"{request.Path}?hash={hash}", permanent: true);
            return;
        }
        if (asked.Length > 0)
        {
            request.Http.Response.Headers.CacheControl = "public, immutable";
            request.Http.Response.Headers.Expires = DateTime.UtcNow.AddYears(1)
                .ToString("R", System.Globalization.CultureInfo.InvariantCulture);
        }
        if (IsKnown(request, $"\"{hash}\"")) return;
        await ResponseWriting.WriteAsync(request.Http, 200, json, MediaTypes.Json, limits);
    }

    /// <summary>True if the client already has this version. It has then received status 304.</summary>
    private static bool IsKnown(ApiRequest request, string etag)
    {
        request.Http.Response.Headers.ETag = etag;
        if (request.Http.Request.Headers.IfNoneMatch.ToString() != etag) return false;
        request.Http.Response.StatusCode = 304;
        return true;
    }
}
