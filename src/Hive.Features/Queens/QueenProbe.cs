using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Limits;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;
using Hive.Queen;

namespace Hive.Features.Queens;

/// <summary>A member as this queen sees it.</summary>
/// <param name="Problem">Why it does not answer, or what it reports. Empty if all is well.</param>
/// <param name="IsLate">It has neither answered nor refused in time.</param>
internal sealed record ProbedQueen(QueenMember Member, QueenSighting Seen, string Problem, bool IsLate = false);

/// <summary>
/// Asks the other members for their status on their etcd ports, as <c>hive status</c> does. Only the
/// leader hears from all members through Raft, and there may be no leader.
/// </summary>
internal sealed class QueenProbe(IQueen queen, TlsIdentity tls, ApiLimits limits, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan StillRecent = TimeSpan.FromSeconds(6);

    private readonly Lock _gate = new();
    private HttpClient? _client;
    private Task<ProbedQueen[]>? _round;
    private MemberId[] _membersOfRound = [];
    private volatile ProbedQueen[]? _last;
    private long _endedAt;

    /// <summary>The result of the last round. Null unless that has ended a few seconds ago.</summary>
    public ProbedQueen[]? Recent => time.GetElapsedTime(Volatile.Read(ref _endedAt)) < StillRecent ? _last : null;

    /// <summary>Callers share one round of questions, so their number does not matter to the other members.</summary>
    public Task<ProbedQueen[]> AskAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            QueenStatus own = queen.Status;
            MemberId[] members = [.. own.Members.Select(member => member.Id)];
            bool isExpired = _round is { IsCompleted: true } && time.GetElapsedTime(_endedAt) > limits.QueenProbePause;
            if (_round is null || isExpired || !members.SequenceEqual(_membersOfRound))
            {
                _membersOfRound = members;
                _round = AskAllAsync(_client ??= Connect(), own);
            }
            return _round.WaitAsync(cancellation);
        }
    }

    public async Task<MemberReport?> ReportAsync(QueenMember member, CancellationToken cancellation)
    {
        if (UrlOf(member, "/metrics") is not { } target) return null;
        HttpClient client;
        lock (_gate) client = _client ??= Connect();
        using HttpRequestMessage request = MemberReportCodec.Request(target);
        using HttpResponseMessage answer = await client.SendAsync(request, cancellation);
        return await MemberReportCodec.ReadAsync(answer, cancellation);
    }

    public void Dispose()
    {
        lock (_gate) _client?.Dispose();
    }

    private async Task<ProbedQueen[]> AskAllAsync(HttpClient client, QueenStatus own)
    {
        ProbedQueen[] all = await Task.WhenAll(own.Members.OrderBy(member => member.Name, StringComparer.Ordinal).Select(
            member => member.Id == own.Self ? Task.FromResult(Self(member, own)) : AskAsync(client, member)));
        _last = all;
        Volatile.Write(ref _endedAt, time.GetTimestamp());
        return all;
    }

    private static ProbedQueen Self(QueenMember member, QueenStatus own) =>
        Answered(member, own.Leader.Value, (long)own.Applied.Value, own.Errors.IsDefault ? [] : [.. own.Errors, .. own.Warnings],
            own.ToReport());

    private async Task<ProbedQueen> AskAsync(HttpClient client, QueenMember member)
    {
        if (UrlOf(member, "/v3/maintenance/status") is not { } target) return Silent(member, "it has not started yet");
        using var timeout = new CancellationTokenSource(limits.QueenProbeTimeout, time);
        using var body = new StringContent("{}", new MediaTypeHeaderValue("application/json"));
        try
        {
            using HttpResponseMessage answer = await client.PostAsync(target, body, timeout.Token);
            if (!answer.IsSuccessStatusCode) return Silent(member, $"its etcd port answers {(int)answer.StatusCode}");
            JsonNode? status = DeepJson.Parse(await answer.Content.ReadAsByteArrayAsync(timeout.Token));
            string[] errors = [.. (status?["errors"] as JsonArray ?? []).Select(error => $"{error}")];
            MemberReport? report = errors.Length > 0 ? await ReportAsync(member, timeout.Token) : null;
            return Answered(member, Number(status?["leader"]), (long)Number(status?["raftAppliedIndex"] ?? status?["raft_applied_index"]),
                errors, report ?? MemberReport.Empty);
        }
        catch (OperationCanceledException)
        {
            return Silent(member, $"no answer within {limits.QueenProbeTimeout.TotalSeconds:0} s") with { IsLate = true };
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or AuthenticationException or JsonException)
        {
            return Silent(member, failure.GetBaseException().Message);
        }
    }

    /// <summary>The connect callback sets up TLS.</summary>
    private static Uri? UrlOf(QueenMember member, string path) =>
        !member.ClientUrls.IsDefaultOrEmpty && Uri.TryCreate(member.ClientUrls[0], UriKind.Absolute, out Uri? address)
            ? new Uri($"http://{address.Host}:{address.Port}{path}")
            : null;

    private static ulong Number(JsonNode? value) => ulong.TryParse($"{value}", CultureInfo.InvariantCulture, out ulong number) ? number : 0;

    private static ProbedQueen Answered(QueenMember member, ulong leader, long applied, string[] errors, MemberReport report)
    {
        string state = QueenSighting.StateOf(leader != 0, leader == member.Id.Value, member.IsLearner, report);
        var seen = new QueenSighting(member.Name, state, member.IsLearner, applied)
        {
            Errors = errors,
            SeesCopy = report.SeesCopy,
            RefusesPeer = report.RefusesPeer,
            SeesRivalHistory = report.SeesRivalHistory,
            KeepsDivergedFiles = report.KeepsDivergedFiles,
        };
        return new(member, seen, string.Join("; ", errors));
    }

    private static ProbedQueen Silent(QueenMember member, string problem) =>
        new(member, new QueenSighting(member.Name, QueenSighting.NotAnswering, member.IsLearner), problem);

    private HttpClient Connect() => new(new SocketsHttpHandler
    {
        ConnectCallback = async (context, cancellation) => await SecureStreams.CallAsync(
            await Dialing.ConnectAsync(context.DnsEndPoint, cancellation), context.DnsEndPoint.Host, tls.Own, tls.Trust,
            CertificatePurpose.QueenAsServer, cancellation),
        ConnectTimeout = limits.QueenProbeTimeout,
        PooledConnectionLifetime = TimeSpan.FromMinutes(1),
        AllowAutoRedirect = false,
        UseProxy = false,
    })
    { MaxResponseContentBufferSize = MemberReportCodec.LongestBytes };
}
