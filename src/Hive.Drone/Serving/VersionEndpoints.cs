using System.Text.Json.Nodes;
using Hive.Drone.Shell;
using Hive.Images;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Drone.Serving;

/// <summary>
/// The requests to <c>/images</c> that have a <c>digest</c>. GET lists the missing blobs of that version.
/// PUT stores the blob with that digest. POST installs the version, after fetching it if a node is named.
/// </summary>
internal sealed class VersionEndpoints(PushedVersions versions, ImagePeers peers, PressureWatch pressure)
{
    private const string FullDiskRemedy = ". `hive image list` shows the pushed images, and `hive image remove IMAGE` frees one";

    /// <inheritdoc cref="ImageEndpoints.ServeAsync"/>
    public async Task<(int Code, string Reason)> ServeAsync(HttpContext context, string image, ImageSource? source)
    {
        try
        {
            var digest = Digest.Parse(context.Request.Query["digest"].ToString());
            JsonObject? answer = context.Request.Method switch
            {
                "GET" => await PrepareAsync(image, digest, context.RequestAborted),
                "PUT" => await ReceiveAsync(context, digest),
                "POST" => await InstallAsync(image, digest, source, context.RequestAborted),
                _ => null,
            };
            if (answer is null) return (405, "only GET, PUT and POST are allowed with a digest");
            await DroneServer.JsonAsync(context, 200, answer);
            return (0, "");
        }
        catch (IOException failure)
        {
            bool isDiskFull = failure.Message.Contains("no space left on device", StringComparison.OrdinalIgnoreCase);
            return (422, isDiskFull ? failure.Message + FullDiskRemedy : failure.Message);
        }
    }

    /// <summary>A push asks for the missing blobs once the manifest is here. Only the manifest tells their sizes.</summary>
    private async Task<JsonObject> PrepareAsync(string image, Digest version, CancellationToken cancellation)
    {
        JsonObject state = await DescribeAsync(image, version, cancellation);
        long missing = versions.Blobs.MeasureMissing(version);
        if (missing > 0) await pressure.MakeRoomAsync(missing, cancellation);
        return state;
    }

    private async Task<JsonObject> DescribeAsync(string image, Digest version, CancellationToken cancellation) => new()
    {
        ["installed"] = await versions.FindInstalledAsync(image, version, cancellation) is not null,
        ["missing"] = new JsonArray([.. versions.Blobs.Reserve(version).Select(blob => JsonValue.Create(blob.ToString()))]),
    };

    private async Task<JsonObject> ReceiveAsync(HttpContext context, Digest blob)
    {
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        await pressure.MakeRoomAsync(0, context.RequestAborted);
        await versions.Blobs.ReceiveAsync(blob, context.Request.Body, context.RequestAborted);
        return [];
    }

    private async Task<JsonObject> InstallAsync(string image, Digest version, ImageSource? source, CancellationToken cancellation)
    {
        await pressure.MakeRoomAsync(0, cancellation);
        string? problem = source is null ? null : await peers.FetchBlobsAsync(versions.Blobs, version, source, cancellation);
        if (problem is not null) throw new IOException(problem);

        // The runtime first copies the blobs, and then unpacks them.
        await pressure.MakeRoomAsync(2 * versions.Blobs.PartsOf(version).Sum(versions.Blobs.SizeOf), cancellation);
        await versions.InstallAsync(image, version, cancellation);
        return await DescribeAsync(image, version, cancellation);
    }
}
