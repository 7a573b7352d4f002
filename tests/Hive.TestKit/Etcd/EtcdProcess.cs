using System.Diagnostics;

namespace Hive.TestKit;

/// <summary>A member of the real etcd with its own folder and ports, for comparison.</summary>
public sealed class EtcdProcess : IAsyncDisposable
{
    private readonly Process _process;
    private readonly Task _pump;
    private readonly string _folder;

    private EtcdProcess(Process process, string folder, Etcdctl client)
    {
        (_process, _folder, Client) = (process, folder, client);
        _pump = Tool.KeepOutputAsync(process, TestLogs.CreateFolder(Path.GetFileName(folder)), "etcd");
    }

    public Etcdctl Client { get; }

    /// <param name="pki">Certificates of a Hive cluster. If set, etcd uses TLS with the certificate
    /// of queen-1 and requires client certificates.</param>
    public static async Task<EtcdProcess> StartAsync(string? pki = null)
    {
        string folder = Directory.CreateTempSubdirectory("hive-test-etcd-").FullName;
        string client = $"{(pki is null ? "http" : "https")}://127.0.0.1:{FreePorts.Take(1)[0]}",
            peer = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
        string[] tls = pki is null ? [] :
        [
            "--cert-file", Path.Combine(pki, "queen-1.crt"), "--key-file", Path.Combine(pki, "queen-1.key"),
            "--client-cert-auth", "--trusted-ca-file", Path.Combine(pki, "ca.crt"),
        ];
        string[] arguments =
        [
            "--data-dir", Path.Combine(folder, "data"), "--listen-client-urls", client, "--advertise-client-urls", client,
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", $"queen-1={peer}",
            "--name", "queen-1", .. tls,
        ];
        var etcd = new EtcdProcess(Tool.Start("etcd", arguments), folder, new Etcdctl(client, pki is null ? [] : Etcdctl.Credentials(pki)));
        await etcd.Client.UntilAsync("/health");
        return etcd;
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        await _pump;
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
