using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>Running queens serve the names of the settings.</summary>
public sealed class CertificateNameTests
{
    [Fact]
    public async Task Every_queen_gains_and_loses_names_without_a_restart_and_keeps_those_of_the_cluster_file()
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(
            Tool.Hive, new JsonObject { ["certificateNames"] = new JsonArray("file.example") }, queens: 3, drones: 0);
        await cluster.StartAllAsync();

        (await cluster.HiveAsync("config", "set", "certificateNames", "K8s.example,192.0.2.9")).Must();
        await AllAsync(cluster, "k8s.example", isValid: true);
        await AllAsync(cluster, "192.0.2.9", isValid: true);

        (await cluster.HiveAsync("config", "set", "clusterDomain", "one.test")).Must();
        (await cluster.HiveAsync("config", "set", "clusterDomain", "two.test")).Must();
        await AllAsync(cluster, "kubernetes.default.svc.two.test", isValid: true);
        await AllAsync(cluster, "kubernetes.default.svc.one.test", isValid: true);

        (await cluster.HiveAsync("config", "unset", "certificateNames")).Must();
        await AllAsync(cluster, "k8s.example", isValid: false);
        await AllAsync(cluster, "file.example", isValid: true);
    }

    [Fact]
    public async Task Queen_without_the_authority_key_names_the_remedy_and_follows_once_it_has_the_key()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string key = Path.Combine(cluster.Pki, "ca.key");
        File.Move(key, key + ".away");

        (await cluster.HiveAsync("config", "set", "certificateNames", "k8s.example")).Must();
        await Poll.UntilAsync(() =>
            cluster.Printed("queen-1", "log").Contains("does not name k8s.example: copy ca.key", StringComparison.Ordinal), "it warns");
        File.Move(key + ".away", key);

        await AllAsync(cluster, "k8s.example", isValid: true);
    }

    private static Task AllAsync(TestCluster cluster, string name, bool isValid) => Task.WhenAll(cluster.Queens
        .SelectMany(queen => new[] { cluster.Api(queen), new Uri("https://" + cluster.EtcdAddress(queen)) })
        .Select(port => Poll.UntilAsync(
            async () => await IsValidAsync(cluster, port, name) == isValid, $"{port} is {(isValid ? "" : "not ")}valid for {name}")));

    private static async Task<bool> IsValidAsync(TestCluster cluster, Uri port, string name)
    {
        var folder = new CertificateFolder(cluster.Pki);
        using X509Certificate2 authority = folder.LoadAuthority(), admin = folder.Load("admin");
        using var client = new TcpClient();
        await client.ConnectAsync(port.Host, port.Port);
        await using var stream = new SslStream(client.GetStream());
        try
        {
            await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = name,
                ClientCertificates = [admin],
                CertificateChainPolicy = new X509ChainPolicy
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    CustomTrustStore = { authority },
                    RevocationMode = X509RevocationMode.NoCheck,
                },
            });
            return true;
        }
        catch (AuthenticationException)
        {
            return false;
        }
    }
}
