using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Holdings;

/// <summary>The one machine of a cluster whose clock advances by years, and the ways to call it.</summary>
internal sealed class AgingMachine : IDisposable
{
    private readonly Rack _rack;
    private readonly X509Certificate2 _administrator;
    private readonly HttpClient _store;

    public AgingMachine(Rack rack, CancellationToken cancellation)
    {
        (_rack, Cancellation) = (rack, cancellation);
        _administrator = IssueLastingCertificate(Path.Combine(rack.FirstFiles, "pki"));
        _store = new HttpClient(CreateHandler());
        Client = new KubernetesClient(new QueenPool([new Uri($"https://{Address}:{Rack.ApiPort}")], CreateHandler()));
    }

    public KubernetesClient Client { get; }

    public CancellationToken Cancellation { get; }

    public Machine Machine => _rack.Machines[0];

    public NodeHoldings Holdings => NodeHoldings.Of(Machine);

    public TimeSpan Age { get; private set; }

    private string Address => Site.Address(Machine.Number);

    /// <summary>The owner also renews the administrator's certificate, which Hive leaves to a command.</summary>
    public async Task AdvanceAsync(TimeSpan time)
    {
        Age += time;
        Machine.SetClock(Age);
        await Poll.UntilAsync(HasQueenSeenAgeAsync, "the queen's clock has advanced");
        await RunCertsAsync();
    }

    public async Task RunCertsAsync(params string[] options)
    {
        string file = Path.Combine(Machine.Disk, "cluster.json");
        (await Machine.RunWithClockAsync(_rack.Options.Program, ["certs", "--cluster", file, .. options])).Must();
    }

    /// <summary>Runs a command as the administrator, on the machine. Fails if the command fails.</summary>
    public async Task<string> HiveAsync(params string[] words)
    {
        string profile = Path.Combine(Machine.Disk, "client.json");
        return (await Machine.RunWithClockAsync(_rack.Options.Program, [.. words, "--profile", profile])).Must().All;
    }

    public async Task CreateAsync(string collection, string json)
    {
        ApiAnswer answer = await Client.CreateAsync(collection, JsonNode.Parse(json)!.AsObject(), Cancellation);
        if (!answer.Ok) throw new InvalidOperationException($"{collection} refuses an object: {answer.Message}");
    }

    public async Task DeleteAsync(string path)
    {
        ApiAnswer answer = await Client.DeleteAsync(path, null, Cancellation);
        if (!answer.Ok) throw new InvalidOperationException($"{path} is not deleted: {answer.Message}");
    }

    /// <summary>kubectl has the true time, so it works only until the queen has renewed its certificate.</summary>
    public Task<ToolResult> KubectlAsync(string? input, params string[] words) => _rack.KubectlAsync(input, words);

    public async Task<string[]> ListKeysAsync()
    {
        const string AllKeys = """{"key": "AA==", "range_end": "AA==", "keys_only": true}""";
        using var request = new StringContent(AllKeys, Encoding.UTF8);
        using HttpResponseMessage answer = await _store.PostAsync($"https://{Address}:{Rack.EtcdPort}/v3/kv/range", request, Cancellation);
        string text = await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync(Cancellation);
        IEnumerable<byte[]> keys = JsonNode.Parse(text)!["kvs"]!.AsArray().Select(pair => Convert.FromBase64String($"{pair!["key"]}"));
        return [.. keys.Select(Encoding.UTF8.GetString)];
    }

    public void Dispose()
    {
        Client.Dispose();
        _store.Dispose();
        _administrator.Dispose();
    }

    /// <summary>The test's own clock stays in the present, so it needs a certificate that is valid in all those years.</summary>
    private static X509Certificate2 IssueLastingCertificate(string pki)
    {
        using var authority = X509Certificate2.CreateFromPemFile(Path.Combine(pki, "ca.crt"), Path.Combine(pki, "ca.key"));
        using var usual = X509Certificate2.CreateFromPemFile(Path.Combine(pki, "admin.crt"), Path.Combine(pki, "admin.key"));
        using ECDsa authorityKey = authority.GetECDsaPrivateKey()!, key = usual.GetECDsaPrivateKey()!;
        var request = new CertificateRequest(usual.SubjectName, key, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in usual.Extensions) request.CertificateExtensions.Add(extension);

        var signer = X509SignatureGenerator.CreateForECDsa(authorityKey);
        using X509Certificate2 issued = request.Create(authority.SubjectName, signer, usual.NotBefore, usual.NotBefore.AddYears(50), [1]);
        return issued.CopyWithPrivateKey(key);
    }

    /// <summary>A running process notices the new time a moment later. Until then it would refuse a new certificate.</summary>
    private async Task<bool> HasQueenSeenAgeAsync()
    {
        JsonObject map = new() { ["metadata"] = new JsonObject { ["name"] = "clock" } };
        ApiAnswer answer = await Client.CreateAsync($"{ClusterApi.Core}/configmaps?dryRun=All", map, Cancellation);
        DateTimeOffset earliest = DateTimeOffset.UtcNow + Age - TimeSpan.FromHours(1);
        return answer.Ok && (DateTimeOffset)answer.Body!["metadata"]!["creationTimestamp"]! > earliest;
    }

    private SocketsHttpHandler CreateHandler()
    {
        SocketsHttpHandler handler = Probe.Handler(place: _rack.Site.Place(Site.Client));
        handler.SslOptions.ClientCertificates = [_administrator];
        return handler;
    }
}
