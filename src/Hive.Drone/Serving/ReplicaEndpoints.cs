using System.Globalization;
using Hive.Drone.Shell;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Hive.Drone.Serving;

/// <summary>
/// The class <c>standby</c>. The leader posts its orders to <c>/standby</c>. A volume's primary lists
/// the snapshots at <c>/replicas/NAME</c>, and puts a new one to <c>/replicas/NAME/SNAPSHOT?mount=ID</c>.
/// </summary>
internal sealed class ReplicaEndpoints(StandbyVolumes volumes, CertificateTrust trust)
{
    /// <summary>Returns 0 if the request was answered, otherwise the HTTP status of the error with its reason.</summary>
    public async Task<(int Code, string Reason)> FollowAsync(HttpContext context)
    {
        using var body = new StreamReader(context.Request.Body);
        ReplicaOrder[]? orders = StandbyJson.Read<ReplicaOrder[]>(await body.ReadToEndAsync(context.RequestAborted));
        bool isValid = orders?.All(order => order is { Bytes: > 0 } && LocalStorage.IsFolderName(order.Folder)) == true;
        if (!isValid) return (400, "the body is not a list of orders");

        bool showsIdleCopies = context.Request.Query["idle"] == "true";
        ReplicaAnswer answer = await volumes.FollowAsync(orders!, showsIdleCopies, context.RequestAborted);
        await context.Response.WriteAsJsonAsync(answer, StandbyJson.Default.ReplicaAnswer);
        return (0, "");
    }

    /// <summary>Takes a snapshot for a rollout, and answers with its name.</summary>
    public async Task<(int Code, string Reason)> SnapshotAsync(HttpContext context, string name)
    {
        SnapshotId? snapshot = volumes.Find(name) is { } worker ? await worker.TrySnapshotAsync(context.RequestAborted) : null;
        if (snapshot is null) return (422, $"this node can take no snapshot of {name}");
        await context.Response.WriteAsync($"{snapshot}", context.RequestAborted);
        return (0, "");
    }

    /// <param name="path">The segments after <c>/replicas</c>.</param>
    public async Task ServePrimaryAsync(HttpContext context, string[] path)
    {
        (int code, string text) = await AnswerPrimaryAsync(context, path);
        context.Response.StatusCode = code;
        await context.Response.WriteAsync(text, context.RequestAborted);
    }

    private async Task<(int, string)> AnswerPrimaryAsync(HttpContext context, string[] path)
    {
        ReplicaWorker? worker = path is [var name, ..] ? volumes.Find(name) : null;
        bool isPrimary = worker?.Order?.Record.Primary is { } primary
            && context.Connection.ClientCertificate is { } caller
            && trust.Problem(caller, CertificatePurpose.DroneAsServer(primary)) is null;
        if (!isPrimary) return (403, "this drone does not know the caller as the primary of the volume");

        if (worker!.Replica.Report is not { IsBroken: false } report) return (503, "its image cannot be used now");
        if (path.Length == 1 && HttpMethods.IsGet(context.Request.Method)) return (200, string.Join('\n', report.Snapshots));
        if (path is not [_, var id] || SnapshotId.Parse(id) is not { } snapshot || !HttpMethods.IsPut(context.Request.Method))
        {
            return (400, "this is no transfer of a snapshot");
        }
        bool hasLabel = long.TryParse(context.Request.Query["mount"], NumberStyles.None, CultureInfo.InvariantCulture, out long mount);
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = null;
        context.Features.GetRequiredFeature<IHttpMinRequestBodyDataRateFeature>().MinDataRate = null;
        try
        {
            await worker.ReceiveAsync(snapshot, hasLabel ? mount : null, context.Request.Body, context.RequestAborted);
            return (200, "");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return (422, failure.Message);
        }
    }
}
