using System.Net;
using System.Text.Json.Nodes;
using Hive.TestKit;

namespace Hive.Releases.Samples;

/// <summary>Gives a sample the records of ACME, alerts and an upgrade, if its program has these features.</summary>
internal static class SampleRecords
{
    public const string Space = "records", TlsSecret = $"/api/v1/namespaces/{Space}/secrets/site";
    public const string Alerts = "/hive/v1/alerts", Upgrade = "/hive/v1/upgrade";
    private const int CertificateSeconds = 30 * 365 * 86_400;

    /// <summary>The receiver stays in the sample, so it has an address that no other test uses.</summary>
    private static readonly IPEndPoint Receiver = new(IPAddress.Parse("127.0.65.1"), 9465);

    /// <summary>The record of an upgrade is sealed with this key pair.</summary>
    private static readonly string[] SealFiles = ["service-accounts.crt", "service-accounts.key"];

    public static MockServer StartReceiver() =>
        MockServer.Tcp(Receiver, (caller, closing) => MockHttp.AnswerAsync(caller, "200 OK", "", closing));

    /// <summary>Writes the records, and returns the program's answers. Returns null for an older program.</summary>
    public static async Task<JsonObject?> WriteAsync(TestCluster cluster, QueenClient queen)
    {
        ToolResult setting = await cluster.HiveAsync("config", "get", "acmeDirectory");
        if (setting.ExitCode != 0) return null;
        await using MockServer receiver = StartReceiver();
        (await cluster.HiveAsync("alert", "add", "webhook", $"http://{Receiver}/")).Must();
        (await cluster.HiveAsync("alert", "silence", "-n", "late", "--for", "90d", "--reason", "a sample")).Must();
        await SampleContent.ApplyAsync(cluster, "records.yaml", Space);
        await OrderCertificateAsync(cluster, queen);
        JsonNode upgrade = await AbandonUpgradeAsync(queen);
        JsonNode alerts = await queen.UntilAsync(Alerts, HasToldAlert, "the receiver has got an alert");
        var files = new JsonObject();
        foreach (string name in SealFiles) files[name] = await File.ReadAllTextAsync(Path.Combine(cluster.Pki, name));
        return new JsonObject { ["upgrade"] = upgrade["record"]!.DeepClone(), ["alerts"] = alerts, ["pki"] = files };
    }

    private static bool HasToldAlert(JsonNode answer) =>
        answer["alerts"]!.AsArray().Any(alert => $"{alert!["namespace"]}" == Space && alert["told"]!.AsArray().Count > 0);

    private static async Task OrderCertificateAsync(TestCluster cluster, QueenClient queen)
    {
        async Task SetAsync(string name, string value) => (await cluster.HiveAsync("config", "set", name, value)).Must();
        string address = TestCluster.FreeAddresses(1)[0], file = Path.Combine(cluster.Folder, "pebble.json");
        await File.WriteAllTextAsync(file, $$"""
            {"pebble": {"listenAddress": "{{address}}", "certificateValidityPeriod": {{CertificateSeconds}},
              "certificate": "{{cluster.Pki}}/{{Sample.Queen}}.crt", "privateKey": "{{cluster.Pki}}/{{Sample.Queen}}.key"} }
            """);
        // With these variables, the CA neither resolves nor calls the host.
        Dictionary<string, string> variables = new() { ["PEBBLE_VA_NOSLEEP"] = "1", ["PEBBLE_VA_ALWAYS_VALID"] = "1" };
        await using var pebble = new Running(Tool.Start("pebble", ["-config", file], variables));
        await pebble.UntilAsync(lines => lines.Any(line => line.Contains("ACME directory available", StringComparison.Ordinal)));
        await SetAsync("acmeDirectory", $"https://{address}/dir");
        await SetAsync("acmeAuthority", await File.ReadAllTextAsync(Path.Combine(cluster.Pki, "ca.crt")));
        await SetAsync("acmeSelfCheck", "nodes");
        await SetAsync("acmeAcceptTerms", "true");
        await queen.UntilAsync(TlsSecret, _ => true, "the Ingress has its certificate");
        // The CA is gone when the sample is opened.
        await SetAsync("acmeAcceptTerms", "false");
    }

    /// <summary>Sends what <c>hive upgrade</c> and an installed machine send. An unfinished upgrade would hold the format level.</summary>
    private static async Task<JsonNode> AbandonUpgradeAsync(QueenClient queen)
    {
        JsonNode planned = await queen.AskAsync(Upgrade, JsonNode.Parse($$"""
            {"programs": [{"architecture": "amd64", "digest": "{{new string('a', 64)}}", "bytes": 1000}],
             "skipped": ["{{Sample.Drone}}"], "times": {"steady": "00:00:30", "timeout": "00:03:00"} }
            """), HttpMethod.Put);
        string attempt = $"{planned["record"]!["attempt"]}";
        await queen.AskAsync($"{Upgrade}/report", JsonNode.Parse($$"""
            {"attempt": "{{attempt}}", "ticket": "1", "members": [{"name": "{{Sample.Queen}}", "isQueen": true}],
             "architecture": "amd64", "release": "sample", "runs": "", "stage": "Idle"}
            """));
        foreach (string step in (string[])[$"start&note={Sample.Snapshot}", "advance", "abandon"])
        {
            await queen.AskAsync($"{Upgrade}?attempt={attempt}&step={step}", method: HttpMethod.Post);
        }
        return await queen.AskAsync(Upgrade);
    }
}
