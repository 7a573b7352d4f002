using System.Collections.Concurrent;
using System.Net;
using Hive.Acme;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Platform.Outside;

namespace Hive.Features.Acme;

/// <summary>
/// Asks for a challenge as the authority will. A tenant chooses the name, and may point it at any server.
/// So the path is fixed, and all failures read the same.
/// </summary>
/// <param name="port">The port of the nodes for Ingresses without TLS.</param>
internal sealed class SelfCheck(ObjectStorage storage, int port)
{
    /// <summary>The nodes always answer this token.</summary>
    public const string Token = "hive-self-check";

    private const int NodeRounds = 40, SideBySide = 16;
    private static readonly TimeSpan NamePatience = TimeSpan.FromSeconds(10), NodePatience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan NodePause = TimeSpan.FromMilliseconds(500);

    public async Task<HostsChecked> CheckAsync(IReadOnlyList<string> hosts, AcmeSetup setup, CancellationToken cancellation)
    {
        bool byName = setup.Settings.Get(AcmeSettings.SelfCheck) == "names";
        string[] nodes = Nodes();
        var problems = new ConcurrentDictionary<string, string>();
        await Parallel.ForEachAsync(hosts, Parallelism(cancellation), async (host, stop) =>
        {
            foreach (string server in byName ? [host] : nodes)
            {
                if (await AskAsync(server, host, Token, setup.Key, stop) == true) return;
            }
            problems[host] = nodes.Length == 0
                ? "no ready node serves Ingresses without TLS, so nothing is ordered"
                : $"http://{host} does not reach this cluster, so it is not ordered";
        });
        return new(hosts, problems);
    }

    /// <summary>
    /// Waits until the ready nodes answer a token. Returns false if nodes can be called and none does.
    /// A single node behind NAT or of an earlier release only delays the order.
    /// </summary>
    public async Task<bool> AwaitNodesAsync(string host, string token, AccountKey key, CancellationToken cancellation)
    {
        var answers = new ConcurrentDictionary<string, bool?>();
        string[] behind = Nodes();
        for (int round = 0; round < NodeRounds && behind.Length > 0; round++)
        {
            if (round > 0) await Task.Delay(NodePause, cancellation);
            await Parallel.ForEachAsync(behind, Parallelism(cancellation),
                async (node, stop) => answers[node] = await AskAsync(node, host, token, key, stop));
            behind = [.. behind.Where(node => answers[node] == false)];
        }
        return answers.Values.Contains(true) || (!answers.IsEmpty && behind.Length == 0);
    }

    /// <summary>Let's Encrypt follows redirects to any name on the ports 80 and 443. Here the path must stay, too.</summary>
    internal static bool MayFollow(Uri location, string path) =>
        location is { IsAbsoluteUri: true, Port: 80 or 443, HostNameType: UriHostNameType.Dns } && location.PathAndQuery == path;

    /// <summary>Returns null if the server gives no answer.</summary>
    private static async Task<bool?> AskAsync(string server, string host, string token, AccountKey key, CancellationToken cancellation)
    {
        string path = AcmeSecrets.ChallengePath + token, proof = key.AnswerTo(token);
        bool isNode = server != host;
        // A proxy in front of the cluster may redirect to HTTPS, where the host has no certificate yet.
        var handler = new OutsideHandler(trust: null) { Follows = (_, to) => !isNode && MayFollow(to, path) };
        handler.Sockets.UseProxy = !isNode;
        using var http = new HttpClient(handler) { Timeout = isNode ? NodePatience : NamePatience, MaxResponseContentBufferSize = 1024 };
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{server}{path}") { Headers = { Host = host } };
            using HttpResponseMessage answer = await http.SendAsync(request, cancellation);
            return answer.IsSuccessStatusCode && System.Text.Ascii.Equals(await answer.Content.ReadAsByteArrayAsync(cancellation), proof);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or FormatException)
        {
            cancellation.ThrowIfCancellationRequested();
            return failure is HttpRequestException { HttpRequestError: HttpRequestError.ConfigurationLimitExceeded } ? false : null;
        }
    }

    private static ParallelOptions Parallelism(CancellationToken cancellation) =>
        new() { MaxDegreeOfParallelism = SideBySide, CancellationToken = cancellation };

    private string[] Nodes() => [.. storage.Scan<Node>(storage.Local, "").Where(IsServing)
        .Select(node => AddressText.Address(node.Status.Addresses.FirstOrDefault(one => one.Type == "InternalIP")?.Address ?? ""))
        .OfType<IPAddress>().Select(address => new IPEndPoint(address, port).ToString())];

    private bool IsServing(Node node) => NodeReadiness.IsReady(node)
        && HiveIngress.HasOpen(node, port);
}
