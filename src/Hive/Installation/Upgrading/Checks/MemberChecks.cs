using System.Net;
using System.Security.Authentication;
using System.Text.Json;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;
using Hive.Upgrades;

namespace Hive.Installation.Upgrading;

/// <summary>Asks a member's own process, with its own certificate, about its loops and its runtime.</summary>
internal sealed class MemberChecks(ClusterFile cluster, UpgradeMember member)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(45);

    public const string RuntimeKind = "runtime";

    /// <summary>The loops that failed at the first look.</summary>
    private HashSet<string>? _failingBefore;

    public IEnumerable<ServingCheck> List()
    {
        yield return new(new(member.IsQueen ? "queen-loops" : "drone-loops", "", member.Name), AskLoopsAsync);
        if (!member.IsQueen) yield return new(new(RuntimeKind, "", member.Name), TryRuntimeAsync);
    }

    private async Task<CheckResult> AskLoopsAsync(CancellationToken cancellation)
    {
        using HttpRequestMessage request = MemberReportCodec.Request(UrlOf("/metrics"));
        return await SendAsync(request, async answer =>
        {
            if (await MemberReportCodec.ReadAsync(answer, cancellation) is not { } report) return $"it answers {(int)answer.StatusCode}";
            LoopReport[] failing = [.. (report.Loops ?? []).Where(loop => loop.FailingSeconds is not null)];
            HashSet<string> known = _failingBefore ??= [.. failing.Select(loop => loop.Name)];
            LoopReport? broken = failing.FirstOrDefault(loop => !known.Contains(loop.Name));
            return broken is null ? null : $"the loop {broken.Name} fails: {broken.Trouble ?? "its log says why"}";
        }, cancellation);
    }

    private async Task<CheckResult> TryRuntimeAsync(CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, UrlOf("/runtime-trial"));
        return await SendAsync(request, async answer => answer.IsSuccessStatusCode
            ? null
            : $"{DeepJson.Parse(await answer.Content.ReadAsStringAsync(cancellation))?["reason"]}", cancellation);
    }

    private async Task<CheckResult> SendAsync(
        HttpRequestMessage request, Func<HttpResponseMessage, Task<string?>> judge, CancellationToken cancellation)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync };
        using var client = new HttpClient(handler) { Timeout = Patience };
        try
        {
            using HttpResponseMessage answer = await client.SendAsync(request, cancellation);
            // A drone of an earlier release tells only queens. Going back to it must stay possible.
            bool isEarlier = !member.IsQueen && answer.StatusCode == HttpStatusCode.Forbidden;
            return isEarlier ? CheckResult.Passed : new(await judge(answer));
        }
        catch (Exception failure) when (IsOfCall(failure) && !cancellation.IsCancellationRequested)
        {
            return new(failure.GetBaseException().Message);
        }
    }

    private static bool IsOfCall(Exception failure) =>
        failure is HttpRequestException or IOException or AuthenticationException or JsonException or OperationCanceledException;

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        var trust = new CertificateTrust(folder.LoadAuthority());
        CertificatePurpose purpose = member.IsQueen ? CertificatePurpose.QueenAsServer : CertificatePurpose.DroneAsServer(member.Name);
        Stream connection = await Dialing.ConnectAsync(context.DnsEndPoint, cancellation);
        return await SecureStreams.CallAsync(connection, context.DnsEndPoint.Host, folder.Load(member.Name), trust, purpose, cancellation);
    }

    private Uri UrlOf(string path)
    {
        var listen = IPEndPoint.Parse(member.IsQueen ? cluster.FindQueen(member.Name).Etcd : cluster.FindDrone(member.Name).Listen);
        if (listen.Address.Equals(IPAddress.Any)) listen.Address = IPAddress.Loopback;
        if (listen.Address.Equals(IPAddress.IPv6Any)) listen.Address = IPAddress.IPv6Loopback;
        return new Uri($"https://{listen}{path}");
    }
}
