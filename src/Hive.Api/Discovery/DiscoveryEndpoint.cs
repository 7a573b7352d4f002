using System.Security.Cryptography;
using Hive.Api.Aggregation;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;

namespace Hive.Api.Discovery;

/// <summary>
/// /api and /apis without a resource: lists everything that is served. Uses the aggregated format
/// for clients that support it, otherwise one document for each level.
/// </summary>
public sealed class DiscoveryEndpoint(ServedResources served, ExtensionServers extensions, Func<string> address, ApiLimits limits)
    : IEndpoint
{
    private DiscoveryDocuments Documents => new(served.Current);

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Target is not { Resource.Length: 0 } target) return false;
        if (!request.IsMethod("GET") && !request.IsMethod("HEAD"))
        {
            await request.RefuseAsync(StatusErrors.MethodNotAllowed);
            return true;
        }
        bool core = request.Path.Split('/')[1] == "api";
        if (target.Group.Length == 0 && target.Version.Length == 0) await AnswerRootAsync(request, core);
        else await AnswerPartAsync(request, target, core);
        return true;
    }

    private async ValueTask AnswerRootAsync(ApiRequest request, bool core)
    {
        DiscoveryDocuments documents = Documents;
        string? aggregated = MediaTypes.AggregatedDiscovery(request.Accept);
        if (aggregated is null)
        {
            await WriteAsync(request, core ? documents.CoreVersions(address()) : documents.Groups().With(extensions));
            return;
        }
        APIGroupDiscoveryList list = core ? documents.AggregatedCore() : documents.AggregatedGroups().With(extensions);
        byte[] json = HiveJson.Write(aggregated == "v2" ? list : list with { ApiVersion = "apidiscovery.k8s.io/v2beta1" });
        string etag = $"\"{Convert.ToHexString(SHA256.HashData(json))}\"";
        request.Http.Response.Headers.ETag = etag;
        request.Http.Response.Headers.Vary = "Accept";
        request.Http.Response.Headers.CacheControl = "public";
        if (request.Http.Request.Headers.IfNoneMatch.ToString() == etag)
        {
            request.Http.Response.StatusCode = 304;
            return;
        }
        await ResponseWriting.WriteAsync(request.Http, 200, json,
            aggregated == "v2" ? MediaTypes.AggregatedV2 : MediaTypes.AggregatedV2Beta1, limits);
    }

    private async ValueTask AnswerPartAsync(ApiRequest request, RequestTarget target, bool core)
    {
        DiscoveryDocuments documents = Documents;
        TypedDocument? found = target.Version.Length == 0 && !core
            ? FindGroup(documents, target.Group)
            : documents.FindResources(target.Group, target.Version);
        if (found is not null) await WriteAsync(request, found);
        else
        {
            await request.RefuseAsync(served.Current.Versions(target.Group).Count > 0
                ? StatusErrors.NoSuchResource
                : StatusErrors.PageNotFound);
        }
    }

    private APIGroup? FindGroup(DiscoveryDocuments documents, string group)
    {
        APIGroup found = (documents.FindGroup(group) ?? new APIGroup { Name = group }).With(extensions);
        return found.Versions.Count > 0 ? found : null;
    }

    private ValueTask WriteAsync(ApiRequest request, TypedDocument document) =>
        ResponseWriting.WriteDocumentAsync(request.Http, 200, document, limits);
}
