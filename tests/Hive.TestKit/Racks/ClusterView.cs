using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Client.Connections;

namespace Hive.TestKit.Racks;

/// <summary>A pod, as the API shows it.</summary>
/// <param name="Machine">0 if the pod has no node.</param>
/// <param name="Container">Changes with each start of its container.</param>
public sealed record PodState(
    string Name, string Uid, string App, int Machine, string Phase, bool IsReady, string Address, string Container)
{
    public bool HasEnded => Phase is "Succeeded" or "Failed";

    public static PodState Of(JsonNode pod) => new(
        $"{pod["metadata"]!["name"]}", $"{pod["metadata"]!["uid"]}", $"{pod["metadata"]!["labels"]?["app"]}",
        $"{pod["spec"]!["nodeName"]}" is [.., var digit] ? digit - '0' : 0, $"{pod["status"]?["phase"]}",
        ClusterView.Conditions(pod).Contains("Ready") && pod["metadata"]!["deletionTimestamp"] is null, $"{pod["status"]?["podIP"]}",
        $"{pod["status"]?["containerStatuses"]?[0]?["containerID"]}");
}

/// <summary>Reads the cluster's state from any queen that answers. It starts no program, so it can be asked often.</summary>
public sealed class ClusterView : IDisposable
{
    private readonly Caller _caller;
    private int _queen = 1;

    public ClusterView(Site site, string profileFile)
    {
        var profile = ClientProfile.Load(profileFile);
        _caller = new Caller(site, new SslClientAuthenticationOptions
        {
            ClientCertificates = [X509Certificate2.CreateFromPemFile(profile.CertificateFile!, profile.KeyFile)],
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(profile.AuthorityFile!) },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        });
    }

    /// <summary>The types of an object's conditions that are true.</summary>
    public static string[] Conditions(JsonNode item) =>
        [.. (item["status"]?["conditions"]?.AsArray() ?? []).Where(c => $"{c!["status"]}" == "True").Select(c => $"{c!["type"]}")];

    /// <summary>Null if the queen that was asked has not answered. The next call then asks another one.</summary>
    public async Task<JsonNode?> GetAsync(string path) => await AskAsync(path) is (true, var text) ? JsonNode.Parse(text) : null;

    /// <summary>Asks only this machine's queen. Null if it does not answer with success.</summary>
    public async Task<JsonNode?> GetAsync(int machine, string path) =>
        await AskAsync(machine, path) is (true, var text) ? JsonNode.Parse(text) : null;

    /// <summary>Sends a request to this machine's queen. Returns the body of a successful answer, or what went wrong.</summary>
    public Task<(bool Ok, string Text)> AskAsync(int machine, string path, string? post = null, HttpMethod? method = null) =>
        _caller.AskAsync($"https://{Site.Address(machine)}:{Rack.ApiPort}{path}", post, method);

    /// <summary>The troubles as this machine's queen tells them. Null if it does not answer.</summary>
    public Task<JsonNode?> WhyAsync(int machine) => GetAsync(machine, "/hive/v1/why");

    /// <summary>Asks another queen than this machine's next.</summary>
    public void Avoid(int machine) => _queen = machine % Rack.Size + 1;

    /// <summary>An object exists while <paramref name="meanwhile"/> runs.</summary>
    public async Task WithObjectAsync(string collection, string json, Func<Task> meanwhile, CancellationToken cancellation)
    {
        static string? Problem((bool Ok, string Text) answer, string done) =>
            answer.Ok || answer.Text.Contains(done, StringComparison.Ordinal) ? null : answer.Text;
        string path = $"{collection}/{JsonNode.Parse(json)!["metadata"]!["name"]}";
        await Wait.UntilAsync(async () => Problem(await AskAsync(collection, json), "AlreadyExists"), cancellation);
        await meanwhile();
        await Wait.UntilAsync(async () => Problem(await AskAsync(path, null, HttpMethod.Delete), "NotFound"), cancellation);
    }

    /// <summary>Puts a key, and ignores the outcome.</summary>
    public Task TryWriteAsync() => AskStoreAsync(1, "kv/put", new JsonObject { ["key"] = "aw==" }.ToJsonString());

    /// <summary>The leases of the drones' sessions. Null if the first queen does not answer.</summary>
    public async Task<string[]?> SessionsAsync()
    {
        byte[] prefix = System.Text.Encoding.UTF8.GetBytes(Objects.HiveKeys.Sessions);
        byte[] end = [.. prefix, byte.MaxValue];
        var range = new JsonObject { ["key"] = Convert.ToBase64String(prefix), ["range_end"] = Convert.ToBase64String(end) };
        (bool ok, string text) = await AskStoreAsync(1, "kv/range", range.ToJsonString());
        return ok ? [.. (JsonNode.Parse(text)!["kvs"] as JsonArray ?? []).Select(pair => $"{pair!["lease"]}")] : null;
    }

    /// <summary>Null if this machine's queen leads. Otherwise it asks the leader to hand over.</summary>
    public async Task<string?> MoveLeaderAsync(int machine)
    {
        int? leader = await LeaderAsync();
        if (leader == machine) return null;
        if (leader is not null && await AskStoreAsync(machine, "maintenance/status", "{}") is (true, var status))
        {
            string request = $$"""{"targetID": "{{JsonNode.Parse(status)!["header"]!["member_id"]}}"}""";
            await AskStoreAsync(leader.Value, "maintenance/transfer-leadership", request);
        }
        return $"queen-{machine} does not lead";
    }

    /// <inheritdoc cref="GetAsync(string)"/>
    public async Task<JsonNode[]?> NodesAsync() => Items(await GetAsync("/api/v1/nodes"));

    /// <inheritdoc cref="GetAsync(string)"/>
    public async Task<PodState[]?> PodsAsync() => Items(await GetAsync("/api/v1/namespaces/default/pods"))?.Select(PodState.Of).ToArray();

    /// <summary>The machine whose queen leads, or null.</summary>
    public async Task<int?> LeaderAsync() => (await Task.WhenAll(Enumerable.Range(1, Rack.Size).Select(async machine =>
        await AskStoreAsync(machine, "maintenance/status", "{}") is (true, var text) && JsonNode.Parse(text) is { } status
            && $"{status["leader"]}" == $"{status["header"]!["member_id"]}" ? machine : (int?)null))).Max();

    /// <summary>Null if each queen answers a linearizable read.</summary>
    public async Task<string?> QueensProblemAsync()
    {
        for (int machine = 1; machine <= Rack.Size; machine++)
        {
            if (await AskStoreAsync(machine, "kv/range", """{"key": "YQ=="}""") is (false, var text)) return $"queen-{machine}: {text}";
            // A new queen opens this port a moment after that of its store.
            var api = new System.Net.IPEndPoint(System.Net.IPAddress.Parse(Site.Address(machine)), Rack.ApiPort);
            if (!await _caller.ConnectsAsync(api)) return $"queen-{machine}: its Kubernetes API does not listen";
        }
        return null;
    }

    /// <summary>Null if this machine's queen has a leader and a vote.</summary>
    public async Task<string?> VoterProblemAsync(int machine)
    {
        (bool ok, string text) = await AskStoreAsync(machine, "maintenance/status", "{}");
        JsonNode? status = ok ? JsonNode.Parse(text) : null;
        bool votes = status?["leader"] is not null && (bool?)status["isLearner"] != true;
        return votes && await GetAsync(machine, "/api/v1/nodes") is not null ? null : $"queen-{machine} does not vote: {text}";
    }

    /// <summary>Null if no queen has found a state that differs from its own.</summary>
    public async Task<string?> StatesProblemAsync()
    {
        for (int machine = 1; machine <= Rack.Size; machine++)
        {
            string metrics = (await _caller.AskAsync($"https://{Site.Address(machine)}:{Rack.EtcdPort}/metrics")).Text;
            if (!metrics.Split('\n').Contains("hive_state_differing_members 0")) return $"queen-{machine} does not report equal states";
        }
        return null;
    }

    /// <summary>Null if all nodes are ready, and have no other condition and no taint.</summary>
    public async Task<string?> NodesProblemAsync() => await NodesAsync() is not { Length: Rack.Size } nodes
        ? "not all nodes are listed"
        : nodes.Where(node => Conditions(node) is not ["Ready"] || node["spec"]?["taints"] is JsonArray { Count: > 0 })
            .Select(node => $"{node["metadata"]!["name"]} has the conditions [{string.Join(", ", Conditions(node))}] and the taints "
                + (node["spec"]?["taints"]?.ToJsonString() ?? "[]"))
            .FirstOrDefault();

    public void Dispose() => _caller.Dispose();

    private static JsonNode[]? Items(JsonNode? list) => list?["items"]!.AsArray().OfType<JsonNode>().ToArray();

    private async Task<(bool Ok, string Text)> AskAsync(string path, string? post = null, HttpMethod? method = null)
    {
        int queen = _queen;
        (bool ok, string text) = await AskAsync(queen, path, post, method);
        if (!ok) Avoid(queen);
        return (ok, text);
    }

    private Task<(bool Ok, string Text)> AskStoreAsync(int machine, string method, string request) =>
        _caller.AskAsync($"https://{Site.Address(machine)}:{Rack.EtcdPort}/v3/{method}", request);
}
