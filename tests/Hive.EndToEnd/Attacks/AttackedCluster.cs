using System.Globalization;
using System.Net;
using System.Text;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Attacks;

/// <summary>
/// A queen with few file descriptors, and clients with all types of credentials. After each attack,
/// the administrator must still be served, and the memory must not have grown by more than
/// <see cref="MaxGrowth"/>.
/// </summary>
public sealed class AttackedCluster : IAsyncLifetime
{
    /// <summary>File descriptors of the queen. 512 of them are reserved for its journal and peers.</summary>
    public const int Descriptors = 1_200;

    public const long MaxGrowth = 300L * 1024 * 1024;
    private readonly List<HttpClient> _clients = [];

    public TestCluster Cluster { get; private set; } = null!;

    public HttpClient Admin { get; private set; } = null!;

    public Uri Api => Cluster.Api("queen-1");

    public async Task InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(queens: 1, plain: true);
        await Cluster.StopAsync("queen-1");
        Cluster.Start("queen-1", ["prlimit", $"--nofile={Descriptors}:{Descriptors}", Tool.Hive, "queen", "--cluster",
            Path.Combine(Cluster.Folder, "cluster.json"), "--name", "queen-1"]);
        await Cluster.UntilServingAsync("queen-1");
        Admin = Client("admin", "system:masters");
        await Poll.UntilAsync(
            async () => (await Admin.GetAsync(new Uri("/api/v1/namespaces/default/serviceaccounts/default",
                UriKind.Relative))).IsSuccessStatusCode, "the default namespace is complete");
    }

    public async Task DisposeAsync()
    {
        foreach (HttpClient client in _clients) client.Dispose();
        if (Cluster is not null) await Cluster.DisposeAsync();
    }

    /// <summary>
    /// A client with a certificate of the cluster's authority, or without credentials if there is
    /// no name.
    /// </summary>
    public HttpClient Client(string? name = null, string group = "")
    {
        var handler = new SocketsHttpHandler { UseProxy = false, EnableMultipleHttp2Connections = true };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        if (name is not null)
        {
            (string certificate, string key) = Certificate(name, group);
            handler.SslOptions.ClientCertificates = [
                System.Security.Cryptography.X509Certificates.X509Certificate2.CreateFromPemFile(certificate, key)];
        }
        var client = new HttpClient(handler) { BaseAddress = Api, Timeout = Poll.Limit };
        _clients.Add(client);
        return client;
    }

    /// <summary>Files with a certificate and its key.</summary>
    /// <param name="hosts">Host names for a server certificate. Without any, it is a client
    /// certificate.</param>
    public (string Certificate, string Key) Certificate(string name, string group, params string[] hosts)
    {
        using var authority = CertificateAuthority.Load(File.ReadAllText(Path.Combine(Cluster.Pki, "ca.crt")),
            File.ReadAllText(Path.Combine(Cluster.Pki, "ca.key")));
        IssuedCertificate issued = authority.Issue(new CertificateSubject(name, group, hosts),
            hosts.Length == 0 ? CertificateUse.Client : CertificateUse.Client | CertificateUse.Server, DateTimeOffset.UtcNow);
        string file = Path.Combine(Cluster.Folder, $"{name.Replace(':', '-')}-{Guid.NewGuid():n}");
        File.WriteAllText(file + ".crt", issued.CertificatePem);
        File.WriteAllText(file + ".key", issued.PrivateKeyPem);
        return (file + ".crt", file + ".key");
    }

    public static async Task<(HttpStatusCode Code, string Body)> SendAsync(
        HttpClient client, HttpMethod method, string path, string? body = null, string type = "application/json",
        params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
            request.Content.Headers.TryAddWithoutValidation("Content-Type", type);
        }
        foreach ((string name, string value) in headers) request.Headers.TryAddWithoutValidation(name, value);
        using HttpResponseMessage answer = await client.SendAsync(request);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>Runs an attack, and then checks that the administrator can still read and write.</summary>
    public async Task SurvivesAsync(Func<Task> attack)
    {
        long before = Memory(Cluster.ProcessId("queen-1"));
        await attack().WaitAsync(Poll.Limit);
        Assert.True(Cluster.IsRunning("queen-1"), $"the queen ended:\n{Cluster.Printed("queen-1", "log")}");
        (HttpStatusCode code, string answer) = await SendAsync(Admin, HttpMethod.Post, "/api/v1/namespaces/default/configmaps",
            """{"metadata":{"generateName":"after-"}}""");
        Assert.True(code == HttpStatusCode.Created, answer);
        long grown = Memory(Cluster.ProcessId("queen-1")) - before;
        Assert.True(grown < MaxGrowth, $"the queen grew by {grown >> 20} MiB");
    }

    /// <summary>The resident memory of a process in bytes.</summary>
    public static long Memory(int process)
    {
        string line = File.ReadLines($"/proc/{process}/status").First(line => line.StartsWith("VmRSS", StringComparison.Ordinal));
        return long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) * 1024;
    }
}
