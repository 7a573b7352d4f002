using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Hive.Drone.Runtimes;
using Hive.Drone.Shell;
using Hive.Images;
using Hive.Objects;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Drone.Serving;

/// <summary>
/// Images on the drone's port. <c>/images?name=NAME</c>: GET tells whether the node has it, PUT
/// imports it from the body, POST fetches it from another node. <c>/images/content?name=NAME</c>
/// gives other drones an image that was pushed to this node, or with <c>digest</c> one blob.
/// DELETE removes a pushed image. <see cref="VersionEndpoints"/> has the other requests with a digest.
/// </summary>
internal sealed class ImageEndpoints(
    IContainerRuntime runtime, SharedImages shared, PushedVersions versions, ImagePeers peers, PressureWatch pressure)
{
    private const int RemovalSeconds = 20;

    /// <summary>
    /// Returns 0 if the request was answered, otherwise the HTTP status of the error with its
    /// reason.
    /// </summary>
    public async Task<(int Code, string Reason)> ServeAsync(HttpContext context)
    {
        IQueryCollection query = context.Request.Query;
        string name = query["name"].ToString(), problem;
        if (!ImageReference.TryParse(name, out _)) return (400, $"\"{name}\" is not a valid name of an image");
        ImageSource? source = ushort.TryParse(query["port"], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port)
            ? new ImageSource(query["node"].ToString(), query["host"].ToString(), port)
            : null;
        if (query.ContainsKey("digest")) return await new VersionEndpoints(versions, peers, pressure).ServeAsync(context, name, source);
        if (HttpMethods.IsDelete(context.Request.Method)) return await RemoveAsync(context, name);
        if (HttpMethods.IsPut(context.Request.Method))
        {
            context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
            problem = await peers.TakeAsync(name, context.Request.Body, context.RequestAborted) ?? "";
        }
        else if (HttpMethods.IsPost(context.Request.Method))
        {
            if (source is null) return (400, "port must be the port of another drone");
            problem = await peers.FetchAsync(name, source, context.RequestAborted) ?? "";
        }
        else if (HttpMethods.IsGet(context.Request.Method)) problem = "";
        else return (405, "only GET, PUT, POST and DELETE are allowed here");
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
        if (context.Request.Query["digest"] is [{ } digest]) return await GiveBlobAsync(context, digest);
        string name = context.Request.Query["name"].ToString();
        // Images from a registry may be secret. So nodes exchange only images that an administrator pushed.
        if (!shared.Contains(name)) return (404, $"no image {name} was pushed to this node");
        ImageVersion? installed = await versions.FindInstalledAsync(name, null, context.RequestAborted);
        if ((installed ?? await versions.FindPackedAsync(name, context.RequestAborted)) is { } version)
        {
            await versions.Blobs.WriteArchiveAsync(version.Digest, name, context.Response.Body, context.RequestAborted);
            return (0, "");
        }
        await using Stream? image = await runtime.ExportImageAsync(name, context.RequestAborted);
        if (image is null) return (404, $"the image {name} was removed from this node");
        context.Response.ContentType = "application/x-tar";
        await image.CopyToAsync(context.Response.Body, context.RequestAborted);
        return (0, "");
    }

    private async Task<(int Code, string Reason)> GiveBlobAsync(HttpContext context, string digest)
    {
        await using Stream? blob = PushedImages.IsDigest(digest) ? versions.Blobs.Open(Digest.Parse(digest)) : null;
        if (blob is null) return (404, "it was not pushed to this node");
        await blob.CopyToAsync(context.Response.Body, context.RequestAborted);
        return (0, "");
    }

    private async Task<(int Code, string Reason)> RemoveAsync(HttpContext context, string name)
    {
        // A finished pod leaves the API before its node has removed its containers.
        for (int attempt = 1; !await versions.TryRemoveAsync(name, context.RequestAborted); attempt++)
        {
            if (attempt == RemovalSeconds) return (409, $"a container still has {name}");
            await Task.Delay(TimeSpan.FromSeconds(1), context.RequestAborted);
        }
        await DroneServer.JsonAsync(context, 200, new JsonObject());
        return (0, "");
    }
}
