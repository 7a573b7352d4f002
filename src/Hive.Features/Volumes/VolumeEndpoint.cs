using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Hive.Features.Volumes;

/// <summary>
/// Relays <c>/hive/v1/nodes/NODE/volumes/...</c> to the node's drone, which keeps the folders of the
/// class <c>local</c>. Their content is read by POST, so that a role that may get all paths cannot read it.
/// </summary>
internal sealed class VolumeEndpoint(IQueen queen, ObjectStorage storage, StoreClient store, DroneDialer dialer, Authorizer authorizer)
    : IEndpoint
{
    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path.Split('/') is not ["", "hive", "v1", "nodes", var node, "volumes", .. var rest]) return false;
        if (await ServeAsync(request, node, rest) is { } error) await request.RefuseAsync(error);
        return true;
    }

    private async ValueTask<StatusError?> ServeAsync(ApiRequest request, string node, string[] rest)
    {
        if (rest is [var given, ..] && !LocalStorage.IsFolderName(given))
        {
            return StatusErrors.BadRequest($"\"{given}\" is not the name of a volume");
        }
        if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        if (request.Term is { } term && term != queen.Status.Term) return StatusErrors.Unavailable("this queen no longer leads");
        if (!FindDrone(at, node).TryGet(out DroneAddress? drone, out error)) return error;
        if (request.IsMethod("DELETE") && rest is [var name]
            && storage.Scan<PersistentVolume>(at, "").FirstOrDefault(volume => Uses(volume, name, node)) is { } owner)
        {
            return new StatusError(409, "Conflict", $"the folder belongs to persistentvolume \"{owner.Name}\"; delete its claim first");
        }
        if (!request.TryBecomeStream()) return StatusErrors.Overloaded;
        try
        {
            string query = $"digest={Uri.EscapeDataString(request.Query.Text("digest"))}";
            if (request.IsMethod("POST") && rest is [var folder, "pull"])
            {
                if (!(await OfferAsync(request, at, folder, node)).TryGet(out string? source, out error)) return error;
                query += source;
            }
            return await RelayAsync(request, drone, $"{string.Concat(rest.Select(part => "/" + Uri.EscapeDataString(part)))}?{query}");
        }
        catch (Exception failed) when (!request.Cancellation.IsCancellationRequested
            && failed is HttpRequestException or IOException or OperationCanceledException)
        {
            if (request.Http.Response.HasStarted) request.Http.Abort();
            else return Unreachable($"drone {node} at {drone.Host}:{drone.Port} does not answer: {failed.GetBaseException().Message}");
            return null;
        }
    }

    /// <summary>True if the node's folder of this name has the volume's data, or its standby.</summary>
    public static bool Uses(PersistentVolume volume, string folder, string node) => LocalStorage.Needs(volume, folder, node)
        || (LocalStorage.FolderOf(volume) == folder && StandbyStorage.RecordOf(volume)?.SendsTo(node) == true);

    private Outcome<DroneAddress> FindDrone(StoreSnapshot at, string node)
    {
        if (storage.Find<Node>(at, "", node) is not { } known) return StatusErrors.NotFound("nodes", "", node);
        return DroneAddress.Of(known.Value) is { } drone ? drone : Unreachable($"node {node} has told no address yet");
    }

    /// <summary>Lets another drone give a folder to this node. Returns the parameters by which the node finds that drone.</summary>
    private async Task<Outcome<string>> OfferAsync(ApiRequest request, StoreSnapshot at, string folder, string node)
    {
        string from = request.Query.Text("from");
        AccessRequest[] rights =
        [
            AccessRequest.ForPath("post", $"/hive/v1/nodes/{from}/volumes/{folder}/archive"),
            AccessRequest.ForPath("put", $"/hive/v1/nodes/{node}/volumes/{folder}"),
        ];
        AccessRequest? missing = rights.FirstOrDefault(right => !authorizer.IsGrantedByRole(request.User, right));
        if (missing is not null) return missing.Forbidden(request.User.Name);
        if (!FindDrone(at, from).TryGet(out DroneAddress? source, out StatusError? error)) return error;

        string offer = $"/volumes/{Uri.EscapeDataString(folder)}/offer?to={Uri.EscapeDataString(node)}";
        using HttpResponseMessage answer = await dialer.SendAsync(HttpMethod.Post, source, offer, null, request.Cancellation);
        if (!answer.IsSuccessStatusCode) return Unreachable($"node {from} sends no folder to another drone; upgrade it");
        return $"&from={Uri.EscapeDataString(from)}&host={Uri.EscapeDataString(source.HostForDrones)}&port={source.Port}"
            + (request.Query.Flag("yields") ? "&yields=true" : "");
    }

    private async ValueTask<StatusError?> RelayAsync(ApiRequest request, DroneAddress drone, string path)
    {
        // The user's pipe sets the pace.
        IFeatureCollection features = request.Http.Features;
        features.Get<IHttpMinResponseDataRateFeature>()?.MinDataRate = null;
        using StreamContent? body = request.IsMethod("PUT") ? new StreamContent(request.Http.Request.Body) : null;
        if (body is not null)
        {
            features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
            features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        }
        using HttpResponseMessage answer = await dialer.SendAsync(new HttpMethod(request.Http.Request.Method), drone,
            $"/volumes{path}", body, request.Cancellation);
        if (answer.IsSuccessStatusCode) return await HttpForwarding.PassAsync(answer, request, location => location.OriginalString);
        string words = await PodLocator.WordsAsync(answer, request.Cancellation);
        return new StatusError((int)answer.StatusCode, "",
            $"node {drone.Node}: {((int)answer.StatusCode == 404 ? "its drone has an earlier release; upgrade it" : words)}");
    }

    /// <summary>Not 503, because a client would send its archive again to the next queen.</summary>
    private static StatusError Unreachable(string message) => new(502, "", message);
}
