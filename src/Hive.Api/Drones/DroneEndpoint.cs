using System.Text.Json.Nodes;
using Hive.Api.Authentication;
using Hive.Api.Documents;
using Hive.Api.Fairness;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Rollbacks;
using Hive.Objects.Contracts;

namespace Hive.Api.Drones;

/// <summary>
/// Hive's own endpoints for drones: join, certificate, session, renewal, status, network policies.
/// </summary>
internal sealed class DroneEndpoint(
    Sessions sessions, StatusBatches statuses, NodeSigning signing, RemovedNodes removed, PolicyFeed policies, FairShares shares,
    NodeSights sights, ForkReports forks) : IEndpoint
{
    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (!request.Path.StartsWith(DronePaths.Root, StringComparison.Ordinal)) return false;
        string[] parts = request.Path[DronePaths.Root.Length..].Split('/');
        if (parts is ["authority"] && request.IsMethod("GET"))
        {
            await request.AnswerLineAsync(200, signing.Authority);
            return true;
        }
        StatusError? error = parts switch
        {
            ["drones", var node, "policies"] when request.IsMethod("GET") =>
                await AnswerAsync(request, await policies.FindAsync(request, node)),
            ["drones", var node, "remove"] when request.IsMethod("GET") =>
                await AnswerAsync(request, await removed.FindAsync(node, request.Cancellation)),
            _ when !request.IsMethod("POST") => StatusErrors.MethodNotAllowed,
            ["join"] => await AnswerAsync<JoinRequest, JoinAnswer>(request, body => signing.JoinAsync(request, body)),
            ["drones", var node, "certificate"] => await AnswerAsync<CertificateBody, JoinAnswer>(request,
                body => signing.RenewAsync(request, node, body)),
            ["drones", var node, "remove"] => await AnswerAsync(request, await removed.RemoveAsync(node, request.Cancellation)),
            ["drones", _, "peer"] => await AnswerAsync<PeerRequest, PeerAnswer>(request,
                body => removed.JudgePeerAsync(body, request.Cancellation)),
            ["drones", var node, "session"] => await AnswerAsync<SessionRequest, SessionAnswer>(request,
                body => sessions.OpenAsync(node, body, request.Cancellation)),
            ["drones", var node, "renew"] => await AnswerAsync<RenewRequest, RenewAnswer>(request,
                body => sessions.RenewAsync(node, body, shares.WatchSpread, request.Cancellation)),
            ["drones", var node, "status"] => await AnswerAsync<StatusRequest, StatusAnswer>(request,
                body => statuses.ReportAsync(node, body, request.Cancellation)),
            ["drones", var node, "fork"] => await AnswerAsync<ForkReport, ForkAnswer>(request,
                body => forks.TakeAsync(node, body, request.Cancellation)),
            ["drones", var node, "sight"] => await AnswerAsync<NodeSight, JsonObject>(request,
                body => ValueTask.FromResult(sights.Take(node, body))),
            _ => StatusErrors.NoSuchResource,
        };
        if (error is not null) await request.RefuseAsync(error);
        return true;
    }

    private static async ValueTask<StatusError?> AnswerAsync<TBody, TAnswer>(
        ApiRequest request, Func<TBody, ValueTask<Outcome<TAnswer>>> serve)
        where TBody : class
    {
        Outcome<byte[]> read = await request.ReadBodyAsync();
        if (!read.TryGet(out byte[]? bytes, out StatusError? error)) return error;
        if (!EndpointJson.Read<TBody>(bytes).TryGet(out TBody? body, out error)) return error;
        return await AnswerAsync(request, await serve(body));
    }

    private static async ValueTask<StatusError?> AnswerAsync<TAnswer>(ApiRequest request, Outcome<TAnswer> outcome)
    {
        if (!outcome.TryGet(out TAnswer? answer, out StatusError? error)) return error;
        await request.AnswerLineAsync(200, answer);
        return null;
    }
}
