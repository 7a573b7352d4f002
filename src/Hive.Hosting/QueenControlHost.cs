using Hive.Api;
using Hive.Control;
using Hive.Control.Shell;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Hosting;

/// <summary>Connects the control plane with its queen.</summary>
/// <param name="server">This queen's API server, for webhooks.</param>
/// <param name="api">A client for this queen's API server, with the queen's certificate.</param>
internal sealed class QueenControlHost(IQueen queen, ApiServer server, HttpClient api) : IControlHost
{
    public KeyValueStore Store => queen.Store;

    public Stamp Now => queen.Now;

    public SpaceLevel Space => queen.Status.Space.Level;

    public async ValueTask<ControlScope> WaitForLeadershipAsync(CancellationToken cancellation)
    {
        LeadershipScope scope = await queen.WaitForLeadershipAsync(cancellation);
        return new ControlScope(scope.Term, scope.FirstOfTerm, scope.Lost);
    }

    public async ValueTask<(int Code, ReadOnlyMemory<byte> Body)> AskAsync(string path, CancellationToken cancellation)
    {
        try
        {
            using HttpResponseMessage answer = await api.GetAsync(new Uri(path, UriKind.Relative), cancellation);
            return ((int)answer.StatusCode, await answer.Content.ReadAsByteArrayAsync(cancellation));
        }
        catch (Exception failed) when (failed is HttpRequestException or IOException
            || (failed is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return (0, System.Text.Encoding.UTF8.GetBytes(failed.Message));
        }
    }

    public async ValueTask<ControlProposal> ProposeAsync(ControlBatchCommand batch, CancellationToken cancellation)
    {
        ProposalResult result = await queen.ProposeControlAsync(batch, cancellation);
        BatchFate fate = result.Code switch
        {
            QueenCode.Ok => BatchFate.Applied,
            QueenCode.LeaderChanged or QueenCode.TimedOut => BatchFate.Unknown,
            _ => BatchFate.NotProposed,
        };
        return new ControlProposal(fate, result.Applied);
    }

    public async ValueTask<ControlInput.Reviewed> ReviewAsync(PlanReview review, CancellationToken cancellation)
    {
        (IReadOnlyList<HiveObject> objects, IReadOnlyList<Status?> refusals) =
            await server.ReviewAsync(review.Writes, cancellation);
        return new ControlInput.Reviewed(review, [.. objects], [.. refusals]);
    }
}
