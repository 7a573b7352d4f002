using Hive.Api.Authentication;
using Hive.Api.Documents;
using Hive.Api.Drones;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Queens;

/// <summary>
/// <c>POST /hive/v1/join-queen</c>: sends a new queen everything that it needs. Requires a join
/// token for queens, which is deleted before the answer. A refused request leaves the token valid.
/// </summary>
internal sealed class QueenJoinEndpoint(
    IQueen queen, ObjectStorage storage, StoreClient store, BootstrapTokens tokens, Func<Outcome<QueenGrant>> grant) : IEndpoint
{
    public const string Path = "/hive/v1/join-queen";

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != Path) return false;
        if (!(await GrantAsync(request)).TryGet(out QueenGrant? granted, out StatusError? error)) await request.RefuseAsync(error);
        else await request.AnswerLineAsync(200, granted);
        return true;
    }

    private async ValueTask<Outcome<QueenGrant>> GrantAsync(ApiRequest request)
    {
        if (!request.IsMethod("POST")) return StatusErrors.MethodNotAllowed;
        if (!(await request.ReadBodyAsync()).TryGet(out byte[]? body, out StatusError? error)) return error;
        if (body.Length > 0)
        {
            if (!EndpointJson.Read<QueenJoinRequest>(body).TryGet(out QueenJoinRequest? wanted, out error)) return error;
            if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? at, out error)) return error;
            if (Conflict(wanted, at) is { } conflict) return new StatusError(409, StatusReason.Conflict, conflict);
        }
        if (!grant().TryGet(out QueenGrant? granted, out error)) return error;
        if (request.User.IsSuperuser) return granted;
        return await tokens.UseUpAsync(request.User, request.Cancellation) is { } unused ? unused : granted;
    }

    /// <summary>A member without a client address has never run. A join that was interrupted may continue as that member.</summary>
    private string? Conflict(QueenJoinRequest wanted, StoreSnapshot at)
    {
        foreach (QueenMember member in queen.Status.Members)
        {
            bool isNamed = member.Name.Length > 0 && member.Name == wanted.Name;
            if (member.ClientUrls.IsDefaultOrEmpty || !(isNamed || member.PeerUrls.Contains("https://" + wanted.Peer))) continue;
            return $"{member.Name} at {string.Join(',', member.PeerUrls)} is already a queen: "
                + $"choose another name with --name, or run {ShellCommand.Cite($"hive member remove {member.Name}")} first";
        }
        return wanted.Drone is { Length: > 0 } drone && storage.Find<Node>(at, "", drone) is { } node && !NodeNames.IsVacant(node.Value)
            ? $"the node {drone} already exists: choose another name with --drone, "
                + $"or run {ShellCommand.Cite($"hive node remove {drone}")} first"
            : null;
    }
}
