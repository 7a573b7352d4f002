using System.Text.Json.Nodes;
using Hive.Api.Callers;
using Hive.Api.Documents;
using Hive.Api.Protocol;
using Hive.Api;
using Hive.Api.Authorization;
using Hive.Api.Branches;
using Hive.Api.Drones;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Queen;
using Hive.Store;

namespace Hive.Features.Plans;

/// <summary>
/// <c>POST /branches</c> makes a copy of the cluster and serves its API below
/// <c>/branches/NAME/</c>. <c>POST /branches/NAME?run&amp;lose=NODE</c> runs the controllers on it
/// until nothing changes. <c>DELETE /branches/NAME</c> removes it. <c>GET /why/NAMESPACE/POD</c>
/// explains the placement of a pod. With <c>?transaction=true</c> a branch collects its writes, and
/// <c>POST /branches/NAME?commit=true</c> makes them in the cluster, all or none. A user whose roles
/// do not name these paths is a guest, who may only plan, on branches of their own.
/// </summary>
internal sealed class BranchEndpoint(
    IQueen queen, StoreClient store, BranchTable branches, IRehearsals rehearsals, Authorizer authorizer, NodeSights sights,
    ApiServerOptions options) : IEndpoint
{
    private readonly Planner _planner = new(queen, branches, rehearsals, authorizer, sights, options);

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        string[] parts = request.Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        StatusError? error;
        switch (parts)
        {
            case ["branches"] when request.IsMethod("POST"):
                error = await CreateAsync(request);
                break;
            case ["branches", var name] when GuestOf(request) is { } guest && !branches.IsOf(name, guest):
                error = StatusErrors.NotFound("branches", "", name);
                break;
            case ["branches", var name] when request.IsMethod("POST"):
                error = await RunAsync(request, name);
                break;
            case ["branches", var name] when request.IsMethod("DELETE"):
                error = branches.Remove(name) ? null : StatusErrors.NotFound("branches", "", name);
                if (error is null) await request.AnswerLineAsync(200, new JsonObject { ["result"] = "OK" });
                break;
            case ["branches", ..]:
                error = StatusErrors.MethodNotAllowed;
                break;
            case ["why", _, _] when request.IsMethod("GET"):
                error = await ExplainAsync(request, request.Subject!.Namespace, request.Subject.Name);
                break;
            default:
                return false;
        }
        if (error is not null) await request.RefuseAsync(error);
        return true;
    }

    private string? GuestOf(ApiRequest request) => authorizer.IsGrantedByRole(request.User, request.Access!) ? null : request.User.Name;

    private async ValueTask<StatusError?> CreateAsync(ApiRequest request)
    {
        bool isTransaction = request.Query.Flag("transaction");
        string? guest = GuestOf(request);
        if (isTransaction && guest is not null) return request.Access!.Forbidden(guest, "a transaction needs a role that names this path");
        if (isTransaction && !(await store.FreshAsync(request.Cancellation)).TryGet(out _, out StatusError? unread)) return unread;
        Outcome<string> created = await request.Account.WorkAsync(budget => branches.Create(isTransaction, guest, budget.Cancellation));
        if (!created.TryGet(out string? name, out StatusError? error)) return error;
        await request.AnswerLineAsync(201, new BranchAnswer(name, $"/branches/{name}", isTransaction).ToJson());
        return null;
    }

    private async ValueTask<StatusError?> CommitAsync(ApiRequest request, StagedWrites staged)
    {
        if (staged.ToCommand() is not { } command)
        {
            return StatusErrors.BadRequest("an Event cannot be part of a transaction; apply it on its own");
        }
        if (command.Operation is TxnOperation { Success.IsEmpty: false })
        {
            if (!ObjectWriter.Committed(await store.MutateAsync(command with { Author = request.Author }, request.Cancellation))
                .TryGet(out Revision? revision, out StatusError? error))
            {
                const string TooLarge = "the objects are too large for one transaction; apply them in parts";
                return error.Code == 413 ? error with { Message = TooLarge } : error;
            }
            if (revision is null)
            {
                return new StatusError(409, "Conflict", "another writer has changed an object of the transaction; try again");
            }
        }
        await request.AnswerLineAsync(200, new JsonObject { ["result"] = "OK" });
        return null;
    }

    private async ValueTask<StatusError?> RunAsync(ApiRequest request, string name)
    {
        if (!branches.Use(name).TryGet(out ServedBranch? branch, out StatusError? error)) return error;
        try
        {
            if (request.Query.Flag("commit") != branch.Staged is not null)
            {
                return StatusErrors.BadRequest("a branch with ?transaction=true can only be committed, and any other can only be run");
            }
            if (branch.Staged is { } staged) return await CommitAsync(request, staged);
            string[] lost = [.. request.Http.Request.Query["lose"].OfType<string>()];
            foreach (AccessRequest node in lost.Select(node => new AccessRequest("get", "", "nodes", "", "", node)))
            {
                if (GuestOf(request) is { } guest && !authorizer.Decide(request.User, node).Allowed) return node.Forbidden(guest);
            }
            JsonObject forecast = await request.Account.WorkAsync(
                budget => branch.Queen.Alone(state => _planner.Run(branch, state, lost, request.User, budget)));
            await request.AnswerJsonAsync(200, EndpointJson.Write(forecast));
            return null;
        }
        finally
        {
            branches.Release(branch);
        }
    }

    private async ValueTask<StatusError?> ExplainAsync(ApiRequest request, string space, string pod)
    {
        ReadResult read = await queen.ReadAsync(request.Cancellation);
        if (read.Snapshot is not { } now) return StatusErrors.Unavailable($"the state cannot be read now: {read.Code}");
        byte[]? report = await request.Account.WorkAsync(budget => rehearsals.Explain(now, space, pod, budget.Cancellation));
        if (report is null) return StatusErrors.NotFound("pods", "", pod);
        await request.AnswerJsonAsync(200, report);
        return null;
    }
}
