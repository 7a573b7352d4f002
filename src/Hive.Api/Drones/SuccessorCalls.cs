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
/// replaced knows only addresses that no longer answer. There are no calls while all former leaders run.
/// </summary>
/// <param name="api">The address of this queen.</param>
internal sealed partial class SuccessorCalls(IQueen queen, IPEndPoint api, ObjectStorage storage, DroneDialer dialer, ILogger log)
{
    private const int CallsAtOnce = 32;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5), CallTimeout = TimeSpan.FromSeconds(5);
    private static readonly byte[] NodePrefix = KeySpace.Bytes(ObjectStorage.PrefixOf(KindOf<Node>.Definition, ""));

    /// <summary>Runs until the term is lost.</summary>
    public async Task LeadAsync(LoopRun run)
    {
        var limits = new ParallelOptions { MaxDegreeOfParallelism = CallsAtOnce, CancellationToken = run.Cancellation };
        while (true)
        {
            await run.PauseAsync(Interval);
            StoreSnapshot at = storage.Local;
            if (FindNews(at) is not { } news) continue;

            Task calls = Parallel.ForEachAsync(FindSilent(at), limits, (drone, cancellation) => CallAsync(drone, news, cancellation));
            await run.IdleAsync(calls);
        }
    }

    /// <summary>Collects the running queens and the branches of the other leaders. Returns null if no leader is gone.</summary>
    private SuccessorNews? FindNews(StoreSnapshot at)
    {
        QueenStatus status = queen.Status;
        Dictionary<MemberId, Uri> running = [];
        foreach (QueenMember member in status.Members)
        {
            if (at.Get(KeySpace.Bytes(HiveKeys.Queen(member.Id))) is not { } announced) continue;
            running[member.Id] = new Uri($"https://{QueenApiRecord.Read(announced.Value.Span)}");
        }

        // A queen announces itself some time after its start. Until then it would count its own branches as those of another.
        if (!running.ContainsKey(status.Self)) return null;

        // The stored history does not know yet of a move in this term.
        StoreHistory history = StoreHistory.Read(at).SeenFrom(QueenPlaces.Of(status, api));
        GoneLeaderBranch[] branches = history.FindBranchesOfGoneLeaders(running.Keys);
        return branches.Length == 0 ? null : new SuccessorNews([.. running.Values], branches);
    }

    /// <summary>Finds the drones without a session. It skips those behind NAT, which no queen can call first.</summary>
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
            string? refusal = answer.IsSuccessStatusCode ? null : await PodLocator.WordsAsync(answer, limit.Token);
            if (refusal is null) Told(log, drone.Node);
            else NotTold(log, drone.Node, refusal);
        }
        catch (Exception away) when (away is HttpRequestException or IOException or AuthenticationException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            NotTold(log, drone.Node, away.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Node {Node} has no session, and was told where the queens run")]
    private static partial void Told(ILogger log, string node);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Node {Node} was not told where the queens run: {Problem}")]
    private static partial void NotTold(ILogger log, string node, string problem);
}
