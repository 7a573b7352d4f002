using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Api.Subresources;
using Hive.Objects;
using Hive.Store;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Api.Drones;

/// <summary>
/// Images without a registry. <c>/hive/v1/nodes/NODE/image?name=NAME</c>: GET tells whether the
/// node has the image, PUT loads it from the body, and POST with <c>from=OTHER</c> makes the node
/// fetch it from another one. <c>GET /hive/v1/drones/NODE/image-sources?name=NAME</c> tells a drone
/// which nodes have the image.
/// </summary>
internal sealed class ImageEndpoint(ObjectStorage storage, StoreClient store, DroneDialer dialer) : IEndpoint
{
    /// <summary>Maximum number of nodes in the answer. The drone tries them one after another.</summary>
    private const int Sources = 3;

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        StatusError? error;
        switch (request.Path.Split('/'))
        {
            case ["", "hive", "v1", "nodes", var node, "image"]:
                error = await RelayAsync(request, node);
                break;
            case ["", "hive", "v1", "drones", var node, "image-sources"] when request.IsMethod("GET"):
                await request.AnswerLineAsync(200, new JsonObject { ["sources"] = SourcesOf(request.Query.Text("name"), node) });
                return true;
            default:
                return false;
        }
        if (error is not null) await request.RefuseAsync(error);
        return true;
    }

    private JsonArray SourcesOf(string image, string asker)
    {
        DroneAddress[] having =
        [
            .. storage.Scan<Node>(storage.Local, "")
                .Where(node => node.Metadata.Name != asker && node.Status.Images.Any(listed => listed.Names.Contains(image)))
                .Select(DroneAddress.Of).OfType<DroneAddress>(),
        ];
        Random.Shared.Shuffle(having);
        return [.. having.Take(Sources)
            .Select(one => (JsonNode)new JsonObject { ["node"] = one.Node, ["host"] = one.HostForDrones, ["port"] = one.Port })];
    }

    private async ValueTask<StatusError?> RelayAsync(ApiRequest request, string node)
    {
        if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        if (!Find(at, node).TryGet(out DroneAddress? drone, out error)) return error;
        string query = $"/images?name={Uri.EscapeDataString(request.Query.Text("name"))}";
        if (request.Query.Text("from") is { Length: > 0 } from)
        {
            if (!Find(at, from).TryGet(out DroneAddress? source, out error)) return error;
            query += $"&node={Uri.EscapeDataString(source.Node)}&host={Uri.EscapeDataString(source.HostForDrones)}&port={source.Port}";
        }
        // Transferring an image takes minutes, so it counts as a stream.
        if (!request.IsMethod("GET") && !request.TryBecomeStream()) return StatusErrors.Overloaded;
        using StreamContent? body = request.IsMethod("PUT") ? new StreamContent(request.Http.Request.Body) : null;
        if (body is not null) request.Http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        try
        {
            using HttpResponseMessage answer = await dialer.SendAsync(new HttpMethod(request.Http.Request.Method), drone, query,
                body, request.Cancellation);
            if (!answer.IsSuccessStatusCode)
            {
                return new StatusError((int)answer.StatusCode, "",
                    $"node {node}: {await PodLocator.WordsAsync(answer, request.Cancellation)}");
            }
            await request.AnswerJsonAsync(200, await answer.Content.ReadAsByteArrayAsync(request.Cancellation));
            return null;
        }
        catch (Exception failed) when (!request.Cancellation.IsCancellationRequested && failed is HttpRequestException or IOException)
        {
            return StatusErrors.Unavailable(
                $"drone {drone.Node} at {drone.Host}:{drone.Port} cannot be reached: {(failed.InnerException ?? failed).Message}");
        }
    }

    private Outcome<DroneAddress> Find(StoreSnapshot at, string node)
    {
        if (storage.Find<Node>(at, "", node) is not { } known) return StatusErrors.NotFound("nodes", "", node);
        return DroneAddress.Of(known.Value) is { } drone
            ? drone
            : StatusErrors.Unavailable($"node \"{node}\" has no address for its drone");
    }
}
