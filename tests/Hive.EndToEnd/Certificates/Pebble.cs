using System.Security.Cryptography.X509Certificates;
using Hive.Platform.Certificates;
using Hive.Platform.Outside;
using Hive.TestKit;

namespace Hive.EndToEnd.Certificates;

/// <summary>Debian's test authority. It validates each challenge, refuses 15 % of the nonces, and needs an external account.</summary>
internal sealed class Pebble : IAsyncDisposable
{
    public const string AccountId = "hive", AccountKey = "dGhlLWtleS1vZi10aGUtZXh0ZXJuYWwtYWNjb3VudC0wMTIz";
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(2);
    private readonly Running _program;
    private readonly string _trust;

    public Pebble(TestCluster cluster, int lifeSeconds)
    {
        string file = Path.Combine(cluster.Folder, $"pebble-{_ports[0]}.json");
        _trust = File.ReadAllText($"{cluster.Pki}/ca.crt");
        File.WriteAllText(file, $$"""
            {"pebble": {"listenAddress": "127.0.0.1:{{_ports[0]}}", "managementListenAddress": "127.0.0.1:{{_ports[1]}}",
              "certificate": "{{cluster.Pki}}/queen-1.crt", "privateKey": "{{cluster.Pki}}/queen-1.key", "httpPort": 80, "tlsPort": 443,
              "certificateValidityPeriod": {{lifeSeconds}}, "domainBlocklist": ["blocked.shop.test"],
              "externalAccountBindingRequired": true, "externalAccountMACKeys": {"{{AccountId}}": "{{AccountKey}}"} } }
            """);
        Dictionary<string, string> ways = new() { ["PEBBLE_VA_NOSLEEP"] = "1", ["PEBBLE_WFE_NONCEREJECT"] = "15" };
        ways["PEBBLE_AUTHZREUSE"] = "0";
        _program = new Running(Tool.Start("pebble", ["-strict", "-config", file, "-dnsserver", $"{NameServer.Address}:53"], ways));
    }

    public string Directory => $"https://127.0.0.1:{_ports[0]}/dir";

    public int Orders => Count("Added order");

    public int Certificates => Count("Issued certificate serial");

    /// <summary>Waits until it serves.</summary>
    public async Task<X509Certificate2> RootAsync()
    {
        using var http = new HttpClient(new OutsideHandler(ForeignTrust.OfBundle(_trust)));
        Task<string> root = Task.FromResult("");
        await Poll.UntilAsync(async () =>
        {
            await Task.WhenAny(root = http.GetStringAsync($"https://127.0.0.1:{_ports[1]}/roots/0"));
            return root.IsCompletedSuccessfully;
        }, () => $"pebble serves: {root.Exception?.Message}\n{string.Join('\n', _program.Lines)}");
        return X509Certificate2.CreateFromPem(await root);
    }

    public ValueTask DisposeAsync() => _program.DisposeAsync();

    private int Count(string text) => _program.Lines.Count(line => line.Contains(text, StringComparison.Ordinal));
}
