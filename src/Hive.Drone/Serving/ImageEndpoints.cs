using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Hive.Drone.Runtimes;
using Hive.Drone.Shell;
using Hive.Objects;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Drone.Serving;

/// <summary>
/// Images on the drone's port. <c>/images?name=NAME</c>: GET tells whether the node has it, PUT
/// imports it from the body, POST fetches it from another node. <c>/images/content?name=NAME</c>
/// gives other drones an image that was pushed to this node.
/// </summary>
internal sealed class ImageEndpoints(IContainerRuntime runtime, SharedImages shared, ImagePeers peers)
{
    /// <summary>
    /// Returns 0 if the request was answered, otherwise the HTTP status of the error with its
    /// reason.
    /// </summary>
    public async Task<(int Code, string Reason)> ServeAsync(HttpContext context)
    {
        IQueryCollection query = context.Request.Query;
        string name = query["name"].ToString(), problem;
        if (!ImageReference.TryParse(name, out _)) return (400, $"\"{name}\" is not a valid name of an image");
        if (HttpMethods.IsPut(context.Request.Method))
        {
            context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
            problem = await peers.TakeAsync(name, context.Request.Body, context.RequestAborted) ?? "";
        }
        else if (HttpMethods.IsPost(context.Request.Method))
        {
            if (!ushort.TryParse(query["port"], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
            {
                return (400, "port must be the port of another drone");
            }
            problem = await peers.FetchAsync(name, new ImageSource(query["node"].ToString(), query["host"].ToString(), port),
                context.RequestAborted) ?? "";
        }
        else if (HttpMethods.IsGet(context.Request.Method)) problem = "";
        else return (405, "only GET, PUT and POST are allowed here");
        if (problem.Length > 0) return (422, problem);
        if (await runtime.FindImageAsync(name, context.RequestAborted) is not { } image) return (404, $"this node has no image {name}");
        await DroneServer.JsonAsync(context, 200, new JsonObject
        {
            ["id"] = image.Id,
            ["bytes"] = image.Bytes,
            ["shared"] = shared.Contains(name),
        });
        return (0, "");
    }

    /// <inheritdoc cref="ServeAsync"/>
    public async Task<(int Code, string Reason)> GiveAsync(HttpContext context)
    {
        string name = context.Request.Query["name"].ToString();
        // Images from a registry may be secret. So nodes exchange only images that an administrator pushed.
        if (!shared.Contains(name)) return (404, $"no image {name} was pushed to this node");
        await using Stream? image = await runtime.ExportImageAsync(name, context.RequestAborted);
        if (image is null) return (404, $"the image {name} was removed from this node");
        context.Response.ContentType = "application/x-tar";
        await image.CopyToAsync(context.Response.Body, context.RequestAborted);
        return (0, "");
    }
}
