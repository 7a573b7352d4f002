using System.Globalization;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Queen;
using Hive.Store;

namespace Hive.Features.Queens;

/// <summary>
/// <c>/hive/v1/queens</c> tells the verdict, and each member's answer and lag. <c>/hive/v1/verdict</c>
/// is for every user, and has the members only if the caller may read them. Both answer without a majority.
/// </summary>
internal sealed class QueensEndpoint(IQueen queen, QueenProbe probe, Authorizer authorizer) : IEndpoint
{
    private const string Queens = "/hive/v1/queens", Verdict = "/hive/v1/verdict";

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path is not (Queens or Verdict)) return false;
        if (!request.IsMethod("GET"))
        {
            await request.RefuseAsync(StatusErrors.MethodNotAllowed);
            return true;
        }
        ProbedQueen[] members = await probe.AskAsync(request.Cancellation);
        QueenSighting[] seen = [.. members.Select(member => member.Seen)];
        QueenStatus status = queen.Status;
        StoreSnapshot state = queen.Store.Snapshot();
        bool isFull = status.IsSpaceLow || status.Space.Level >= SpaceLevel.Full;
        // A member that is cut off has an old state, even if the others have a majority.
        bool isCurrent = !status.Leader.IsNone && !queen.Alarm.Stall.IsOutdated;
        string? lastChange = state.StampOf(state.Revision)?.Wall.ToDateTime()
            .ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
        var answer = new QueensAnswer(QuorumVerdict.Of(seen, isFull, status.DifferingMembers > 0), isCurrent, lastChange);
        if (authorizer.Decide(request.User, AccessRequest.ForPath("get", Queens)).Allowed)
        {
            answer = answer with
            {
                Revision = status.Revision.Value,
                Term = status.Term.Value,
                Store = new(status.Space.Used, status.Space.Quota),
                Queens = [.. members.Select(member => Describe(member, seen, status))],
            };
        }
        await request.AnswerLineAsync(200, answer.ToJson());
        return true;
    }

    private static ListedQueen Describe(ProbedQueen probed, QueenSighting[] all, QueenStatus status) => new(
        probed.Member.Name,
        Address: probed.Member.ClientUrls.IsDefaultOrEmpty ? "" : probed.Member.ClientUrls[0],
        Role: probed.Member.Id == status.Leader ? "leader" : probed.Member.IsLearner ? "learner" : "follower",
        probed.Seen.State,
        probed.Seen.Answers,
        probed.Seen.LagAmong(all),
        probed.Problem,
        IsSelf: probed.Member.Id == status.Self);
}
