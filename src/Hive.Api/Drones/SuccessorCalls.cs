using System.Net;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using Hive.Api.Documents;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Api.Drones;

/// <summary>
/// Tells the drones without a session where the queens are. A drone that was away while its queens were
/// replaced knows only addresses that no longer answer. A cluster that has removed no former leader makes no calls.
/// </summary>
internal sealed partial class SuccessorCalls(IQueen queen, ObjectStorage storage, DroneDialer dialer, ILogger log)
{
    private const int CallsAtOnce = 32;

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(5), CallTimeout = TimeSpan.FromSeconds(5);
    private static readonly byte[] NodePrefix = KeySpace.Bytes(ObjectStorage.PrefixOf(KindOf<Node>.Definition, ""));

    /// <summary>Runs until the term is lost.</summary>
    public async Task LeadAsync(LoopRun run)
    {
        var limits = new ParallelOptions { MaxDegreeOfParallelism = CallsAtOnce, CancellationToken = run.Cancellation };
        while (true)
        {
            await run.PauseAsync(Round);
            StoreSnapshot at = storage.Local;
            if (FindNews(at) is not { } news) continue;

            Task calls = Parallel.ForEachAsync(FindSilent(at), limits, (drone, cancellation) => CallAsync(drone, news, cancellation));
            await run.IdleAsync(calls);
        }
    }

    /// <summary>Returns null if there is nothing to tell.</summary>
    private SuccessorNews? FindNews(StoreSnapshot at)
    {
        MemberId[] members = [.. queen.Status.Members.Select(member => member.Id)];
        RemovedLeaderBranch[] branches = StoreHistory.Read(at).FindBranchesOfRemovedLeaders(members);
        if (branches.Length == 0) return null;

        Uri[] queens = [.. members.Select(member => FindApi(at, member)).OfType<Uri>()];
        return queens.Length == 0 ? null : new SuccessorNews(queens, branches);
    }

    /// <summary>Returns null if the member does not run.</summary>
    private static Uri? FindApi(StoreSnapshot at, MemberId member)
    {
        if (at.Get(KeySpace.Bytes(HiveKeys.Queen(member))) is not { } announced) return null;
        return new Uri($"https://{QueenApiRecord.Read(announced.Value.Span)}");
    }

    /// <summary>Finds the drones without a session. One behind NAT can only be called through a connection that it has opened.</summary>
    private IEnumerable<DroneAddress> FindSilent(StoreSnapshot at)
    {
        foreach (KeyValue pair in at.Scan(NodePrefix, KeySpace.End(NodePrefix)))
        {
            string name = Encoding.UTF8.GetString(pair.Key.Span[NodePrefix.Length..]);
            if (at.Get(KeySpace.Bytes(HiveKeys.Session(name))) is not null) continue;

            var node = (Node)storage.Decode(KindOf<Node>.Definition, pair);
            if (DroneAddress.Of(node) is { IsBehindNat: false } drone) yield return drone;
        }
    }

    private async ValueTask CallAsync(DroneAddress drone, SuccessorNews news, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(CallTimeout);
        try
        {
            using var body = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(news, SuccessorJson.Default.SuccessorNews));
            using HttpResponseMessage answer = await dialer.SendAsync(HttpMethod.Post, drone, SuccessorNews.Path, body, limit.Token);
            if (answer.StatusCode == HttpStatusCode.OK) Told(log, drone.Node);
        }
        catch (Exception away) when (away is HttpRequestException or IOException or AuthenticationException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            NotReached(log, drone.Node, away.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Node {Node} has missed the removal of a queen, and was told of the others")]
    private static partial void Told(ILogger log, string node);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Node {Node} could not be told of the present queens: {Problem}")]
    private static partial void NotReached(ILogger log, string node, string problem);
}
