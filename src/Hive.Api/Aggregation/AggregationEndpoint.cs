using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Tunnels;
using Hive.Objects;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Api.Aggregation;

/// <summary>
/// Forwards requests for API groups of extension servers: resources, watches, discovery and schema.
/// Permissions have already been checked.
/// </summary>
public sealed class AggregationEndpoint(ExtensionServers servers, ExtensionClient client) : IEndpoint
{
    private const string Schemas = "/openapi/v3/apis/";

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (FindServer(request) is not { } server) return false;
        if (await PassAsync(request, server) is { } error) await request.RefuseAsync(error);
        return true;
    }

    private APIService? FindServer(ApiRequest request)
    {
        if (request.Target is { Version.Length: > 0 } target) return servers.Find(target.Group, target.Version);
        return request.Path.StartsWith(Schemas, StringComparison.Ordinal) && request.Path[Schemas.Length..]
            .Split('/') is [var group, var version] ? servers.Find(group, version) : null;
    }

    private async ValueTask<StatusError?> PassAsync(ApiRequest request, APIService server)
    {
        string name = server.Metadata.Name;
        if (request.Copy is not null)
        {
            return StatusErrors.BadRequest($"{name} is served by another API server: a branch contains only objects that Hive stores");
        }
        using HttpRequestMessage message = HttpForwarding.Copy(request.Http,
            ExtensionClient.AddressOf(server, request.Http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget));
        try
        {
            if (!(await client.SendAsync(server, message, request.User, request.Cancellation)).TryGet(out HttpResponseMessage? answer,
                out StatusError? error))
            {
                return Unavailable(name, error.Message);
            }
            using (answer) return await HttpForwarding.PassAsync(answer, request, location => location.OriginalString);
        }
        catch (HttpRequestException failed) when (!request.Http.Response.HasStarted)
        {
            return Unavailable(name, (failed.InnerException ?? failed).Message);
        }
    }

    private static StatusError Unavailable(string name, string why) =>
        StatusErrors.Unavailable($"the API server behind APIService {name} does not answer: {why}");
}
