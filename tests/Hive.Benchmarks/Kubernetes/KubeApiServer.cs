using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Benchmarks.Etcd;
using Hive.TestKit;

namespace Hive.Benchmarks.Kubernetes;

/// <summary>Kubernetes' own API servers with the installed etcd, in a folder and on ports of their own.</summary>
internal sealed class KubeApiServer : IAsyncDisposable
{
    private const string Kubeconfig = "kubeconfig";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(200);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hive-bench-");
    private readonly List<Process> _processes = [];

    private KubeApiServer()
    {
    }

    /// <summary>Three servers, each on its own member of one etcd. No controllers and no scheduler run.</summary>
    /// <param name="program">The executable kube-apiserver.</param>
    /// <param name="cancellation">Ends the wait for it.</param>
    public static Task<ApiTarget> StartAsync(string program, CancellationToken cancellation) =>
        StartAsync(new KubeApiServer(), program, [], members: 3, cancellation);

    /// <summary>Also starts the controllers and the scheduler.</summary>
    /// <param name="programs">The folder with the programs of Kubernetes.</param>
    /// <param name="members">How many of each program run, etcd too.</param>
    /// <param name="cancellation">Ends the wait for the API server.</param>
    public static async Task<(ApiTarget Target, string Kubeconfig)> StartControlPlaneAsync(
        string programs, int members, CancellationToken cancellation)
    {
        var server = new KubeApiServer();
        string[] clients = [Path.Combine(programs, "kube-controller-manager"), Path.Combine(programs, "kube-scheduler")];
        return (await StartAsync(server, Path.Combine(programs, "kube-apiserver"), clients, members, cancellation), server.In(Kubeconfig));
    }

    private static async Task<ApiTarget> StartAsync(
        KubeApiServer server, string program, string[] clients, int members, CancellationToken cancellation)
    {
        try
        {
            var administrator = server.MakeCertificates();
            var etcd = EtcdMembers.Describe(server._folder.FullName, members);
            foreach (var member in etcd.Starts) server.Start(member.FileName, [.. member.ArgumentList]);
            Uri[] addresses = [.. FreePorts.Take(members).Select(port => new Uri($"https://127.0.0.1:{port}"))];
            foreach (var (address, store) in addresses.Zip(etcd.Clients))
            {
                server.Start(program,
                    $"--etcd-servers=http://{store}", $"--secure-port={address.Port}", "--bind-address=127.0.0.1",
                    "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                    $"--tls-cert-file={server.In("server.crt")}", $"--tls-private-key-file={server.In("server.key")}",
                    $"--client-ca-file={server.In("ca.crt")}",
                    "--service-account-issuer=https://kubernetes.default.svc", $"--service-account-key-file={server.In("server.key")}",
                    $"--service-account-signing-key-file={server.In("server.key")}",
                    "--service-cluster-ip-range=10.96.0.0/16", "--authorization-mode=RBAC", $"--cert-dir={server._folder.FullName}");
            }
            ApiTarget Target() => new("Kubernetes", addresses, administrator, [.. server._processes.Select(process => process.Id)], server);
            for (var member = 0; member < members; member++)
            {
                await server.UntilReadyAsync(Target(), member, cancellation).WaitAsync(Patience, cancellation);
            }
            server.WriteKubeconfig(addresses[0], administrator);
            foreach (var (address, client) in addresses.SelectMany(address => clients.Select(client => (address, client))))
            {
                // Hive's controllers have no rate limit. The API server exempts system:masters from its own.
                server.Start(client, $"--kubeconfig={server.In(Kubeconfig)}", $"--master={address}", $"--leader-elect={members > 1}",
                    "--secure-port=0", "--kube-api-qps=10000", "--kube-api-burst=10000");
            }
            return Target();
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in Enumerable.Reverse(_processes))
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
        _folder.Delete(recursive: true);
    }

    private string In(string file) => Path.Combine(_folder.FullName, file);

    private async Task UntilReadyAsync(ApiTarget target, int member, CancellationToken cancellation)
    {
        using var client = target.Connect(member);
        while (true)
        {
            if (_processes.Find(process => process.HasExited) is { } ended)
            {
                throw new InvalidOperationException($"{ended.StartInfo.FileName} ended with exit code {ended.ExitCode}");
            }
            try
            {
                if ((await client.GetAsync(new Uri("/readyz", UriKind.Relative), cancellation)).IsSuccessStatusCode) return;
            }
            catch (HttpRequestException)
            {
                // It does not listen yet.
            }
            await Task.Delay(BetweenLooks, cancellation);
        }
    }

    private void WriteKubeconfig(Uri address, X509Certificate2 administrator)
    {
        using var key = administrator.GetECDsaPrivateKey()!;
        File.WriteAllText(In("admin.crt"), administrator.ExportCertificatePem());
        File.WriteAllText(In("admin.key"), key.ExportECPrivateKeyPem());
        File.WriteAllText(In(Kubeconfig), $$$"""
            clusters: [{name: it, cluster: {server: "{{{address}}}", certificate-authority: ca.crt}}]
            users: [{name: it, user: {client-certificate: admin.crt, client-key: admin.key}}]
            contexts: [{name: it, context: {cluster: it, user: it}}]
            current-context: it
            """);
    }

    // An authority, the server's certificate, and the administrator's.
    private X509Certificate2 MakeCertificates()
    {
        var (from, until) = (DateTimeOffset.UtcNow.AddMinutes(-5), DateTimeOffset.UtcNow.AddDays(2));
        using var authorityKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var authorityRequest = new CertificateRequest("CN=authority", authorityKey, HashAlgorithmName.SHA256);
        authorityRequest.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var authority = authorityRequest.CreateSelfSigned(from, until);
        File.WriteAllText(In("ca.crt"), authority.ExportCertificatePem());

        using var serverKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var serverRequest = new CertificateRequest("CN=kube-apiserver", serverKey, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        serverRequest.CertificateExtensions.Add(names.Build());
        using var server = serverRequest.Create(authority, from, until, [1]);
        File.WriteAllText(In("server.crt"), server.ExportCertificatePem());
        File.WriteAllText(In("server.key"), serverKey.ExportECPrivateKeyPem());

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var administrator = new CertificateRequest("O=system:masters, CN=admin", key, HashAlgorithmName.SHA256).Create(
            authority, from, until, [2]);
        return administrator.CopyWithPrivateKey(key);
    }

    private void Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        var process = Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
        // A pipe that is not read would stop the process.
        process.OutputDataReceived += (_, _) => { };
        process.ErrorDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _processes.Add(process);
    }
}
