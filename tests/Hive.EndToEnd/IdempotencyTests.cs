using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Writes with a client's id, which are repeated because their outcome is unknown.</summary>
public sealed class IdempotencyTests
{
    private const string RequestId = "hive-request-id";

    private static readonly string Key = Base64("idempotent");

    /// <summary>
    /// One id for each write, in order. Each would have another result if it were executed twice.
    /// </summary>
    private static readonly (string Id, string Path, string Body)[] Writes =
    [
        ("00000000000000000000000000000001", "/v3/kv/put", $$"""{"key":"{{Key}}","value":"{{Base64("first")}}","prev_kv":true}"""),
        ("00000000000000000000000000000002", "/v3/kv/txn",
            $$"""{"compare":[{"target":"VERSION","key":"{{Key}}","version":"1"}],"success":[{"request_put":{"key":"{{Key}}","value":"{{Base64("second")}}","prev_kv":true} }]}"""),
        ("00000000000000000000000000000003", "/v3/kv/put", $$"""{"key":"{{Key}}","lease":"123456789"}"""),
        ("00000000000000000000000000000004", "/v3/kv/deleterange", $$"""{"key":"{{Key}}","prev_kv":true}"""),
    ];

    [Fact]
    public async Task Repeated_write_gets_the_same_answer_after_the_leader_was_killed()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        using var http = new HttpClient(ClientHandlers.Create(cluster.Profile.LoadCredentials()));
        string leader = await cluster.LeaderAsync();
        var first = new List<string>();
        foreach ((string id, string path, string body) in Writes) first.Add(await AnswerAsync(http, cluster, leader, path, body, id));
        Assert.Contains("requested lease not found", first[2], StringComparison.Ordinal);

        long before = await RevisionAsync(http, cluster, leader);
        await cluster.KillAsync(leader);
        string[] others = [.. cluster.Queens.Where(queen => queen != leader)];
        await cluster.LeaderAsync();
        foreach (string queen in others)
        {
            var again = new List<string>();
            foreach ((string id, string path, string body) in Writes) again.Add(await AnswerAsync(http, cluster, queen, path, body, id));
            Assert.Equal(first, again);
        }
        // The cluster writes too, for example when the lease of the killed queen ends. No revision may have brought the key back.
        for (long revision = await RevisionAsync(http, cluster, others[0]); revision >= before; revision--)
        {
            string range = await AnswerAsync(http, cluster, others[0], "/v3/kv/range", $$"""{"key":"{{Key}}","revision":"{{revision}}"}""");
            Assert.Equal(["header"], JsonNode.Parse(range)!.AsObject().Select(field => field.Key));
        }

        // The killed queen catches up, and gives the same answer.
        cluster.Start(leader);
        await cluster.UntilServingAsync(leader);
        foreach (var ((id, path, body), answer) in Writes.Zip(first))
        {
            Assert.Equal(answer, await AnswerAsync(http, cluster, leader, path, body, id));
        }
    }

    /// <summary>The revision of a linearizable read of a missing key.</summary>
    private static async Task<long> RevisionAsync(HttpClient http, TestCluster cluster, string queen)
    {
        var answer = JsonNode.Parse(await AnswerAsync(http, cluster, queen, "/v3/kv/range", $$"""{"key":"{{Base64("none")}}"}"""))!;
        return long.Parse((string)answer["header"]!["revision"]!, CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// The response without its sender and term. The request is repeated while there is no leader,
    /// which is safe because of the id.
    /// </summary>
    private static async Task<string> AnswerAsync(
        HttpClient http, TestCluster cluster, string queen, string path, string body, string? id = null)
    {
        string text = "";
        await Poll.UntilAsync(async () =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"https://{cluster.EtcdAddress(queen)}{path}"))
            {
                Content = new StringContent(body),
            };
            if (id is not null) request.Headers.Add(RequestId, id);
            using var hung = new CancellationTokenSource(Poll.Limit / 2);
            try
            {
                using HttpResponseMessage response = await http.SendAsync(request, hung.Token);
                text = await response.Content.ReadAsStringAsync();
                return (int)response.StatusCode < 500;
            }
            catch (OperationCanceledException) when (!hung.IsCancellationRequested)
            {
                // The handler gives a TLS handshake only two seconds.
                return false;
            }
        }, $"{queen} answers {path}");
        JsonNode answer = JsonNode.Parse(text)!;
        if (answer["header"] is JsonObject header) foreach (string own in (string[])["member_id", "raft_term"]) header.Remove(own);
        return answer.ToJsonString();
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
