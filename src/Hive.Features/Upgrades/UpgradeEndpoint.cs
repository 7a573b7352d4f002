using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Api;
using Hive.Api.Http;
using Hive.Queen;
using Hive.Upgrades;

namespace Hive.Features.Upgrades;

/// <summary><c>/hive/v1/upgrade</c> for the command and the queens' machines, and <c>/hive/v1/drones/NODE/upgrade</c> for others.</summary>
internal sealed class UpgradeEndpoint(IQueen queen, UpgradeRecords records, ProgramShelf shelf, ApiServerOptions options) : IEndpoint
{
    private static readonly StatusError Replaced = new(409, "Conflict", "another command has replaced this upgrade");
    private static readonly StatusError OtherFiles = new(409, "Conflict",
        "an upgrade to other files is unfinished; continue it with those files, or end it with `hive upgrade --abandon`");

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (!request.Path.Contains("/upgrade", StringComparison.Ordinal)) return false;
        // Roles stand in the store, so an identity that they lend does not count.
        Caller caller = request.Authenticated ?? request.User;
        StatusError? error;
        switch (request.Path.Split('/'))
        {
            case ["", "hive", "v1", "upgrade", .. var rest]:
                error = caller.IsSuperuser
                    ? await ServeAsync(request, rest, node: null)
                    : new StatusError(403, "Forbidden", "an upgrade needs an administrator's own credentials");
                break;
            case ["", "hive", "v1", "drones", var node, "upgrade", .. var rest]:
                error = caller.NodeName == node
                    ? await ServeAsync(request, rest, node)
                    : StatusErrors.BadRequest("this path needs the certificate of the drone");
                break;
            default:
                return false;
        }
        if (error is not null) await request.RefuseAsync(error);
        return true;
    }

    private async Task<StatusError?> ServeAsync(ApiRequest request, string[] path, string? node)
    {
        if (path is ["programs", var digest]) return await shelf.ServeAsync(request, digest);
        if (path is ["report"]) return await AnswerAsync(request, await HearAsync(request, node));
        if (node is null) return await AnswerAsync(request, await CommandAsync(request));
        var queens = new JsonArray([.. queen.Status.Members.Select(member => JsonValue.Create(member.Name))]);
        await request.AnswerLineAsync(200, new JsonObject { ["wanted"] = records.Active is not null, ["queens"] = queens });
        return null;
    }

    private static async Task<StatusError?> AnswerAsync<T>(ApiRequest request, Outcome<T> outcome)
    {
        if (!outcome.TryGet(out T? answer, out StatusError? error)) return error;
        await request.AnswerJsonAsync(200, UpgradeJson.Write(answer));
        return null;
    }

    private async Task<Outcome<UpgradeView>> CommandAsync(ApiRequest request)
    {
        if (request.IsMethod("POST")) return await records.ChangeAsync(view => Step(view, request.Query), request.Cancellation);
        if (!request.IsMethod("PUT")) return await records.ChangeAsync(view => view, request.Cancellation);
        if (!(await request.ReadBodyAsync()).TryGet(out byte[]? body, out StatusError? error)) return error;
        if (UpgradeJson.Read<UpgradeWish>(body) is not { IsValid: true } wish)
        {
            return StatusErrors.BadRequest("an upgrade needs programs with their digests, and times between 1s and 1d");
        }
        return await records.ChangeAsync(view => Plan(view, wish), request.Cancellation);
    }

    private Outcome<UpgradeView> Plan(UpgradeView view, UpgradeWish wish)
    {
        if (wish.Skipped.Except(view.Members.Select(one => one.Member.Name)).FirstOrDefault() is { } unknown)
        {
            return StatusErrors.BadRequest($"there is no queen or drone \"{unknown}\" to skip; `hive status` lists them");
        }
        string attempt = RandomNumberGenerator.GetHexString(12, lowercase: true);
        UpgradeRecord? planned = UpgradePlanner.Plan(view.Record, wish, attempt, (int)queen.Status.ReachedLevel);
        return planned is null ? OtherFiles : view with { Record = planned };
    }

    private static Outcome<UpgradeView> Step(UpgradeView view, QueryParameters query)
    {
        if (view.Record is not { } record || record.Attempt != query.Text("attempt")) return Replaced;
        return query.Text("step") switch
        {
            "start" => view with { Record = UpgradePlanner.Start(record, query.Text("note")) },
            "advance" => UpgradePlanner.Advance(record, view.Members),
            "stop" => view with { Record = UpgradePlanner.Stop(record, query.Text("note")) },
            "abandon" => view with { Record = UpgradePlanner.Abandon(record) },
            _ => StatusErrors.BadRequest("the step must be start, advance, stop or abandon"),
        };
    }

    private async Task<Outcome<MachineOrder>> HearAsync(ApiRequest request, string? node)
    {
        if (!(await request.ReadBodyAsync()).TryGet(out byte[]? body, out StatusError? error)) return error;
        if (body.Length > MachineReport.LongestBytes || UpgradeJson.Read<MachineReport>(body) is not { Members.Count: > 0 } report)
        {
            return StatusErrors.BadRequest("the body is no report of a machine");
        }
        if (node is not null && !report.Members.SequenceEqual([new UpgradeMember(node, IsQueen: false)]))
        {
            return new StatusError(403, "Forbidden", "a drone reports only for itself");
        }
        bool IsActive(UpgradeView seen) => seen.Record?.NeedsMachines(options.Time.GetUtcNow()) == true;
        Outcome<UpgradeView> heard = await records.ChangeAsync(
            seen => IsActive(seen) ? seen with { Record = UpgradePlanner.Hear(seen.Record!, report) } : seen, request.Cancellation);
        if (!heard.TryGet(out UpgradeView? view, out error)) return error;
        MachineOrder order = IsActive(view) ? UpgradePlanner.OrderFor(view.Record!, report, view.Members) : new("");
        MemberHealth? unwell = view.Members.FirstOrDefault(one => one.Problem is not null && report.Members.Contains(one.Member));
        string? problem = unwell is null ? null : $"{unwell.Member.Name}: {unwell.Problem}";
        return order with { Sources = [.. options.QueenUrls()], Problem = problem };
    }
}
