using System.Security.Cryptography.X509Certificates;
using Hive.Configuration;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>A member's certificate ends soon, because no queen has the key of the CA. The test follows <c>hive why</c>.</summary>
public sealed class CertificateRemedyTests
{
    private const string Rule = "cluster-certificate";
    private const CertificateUse Use = CertificateUse.Client | CertificateUse.Server;

    /// <summary>An ending certificate has at most this time left, and at least half of it.</summary>
    private static readonly TimeSpan Left = TimeSpan.FromDays(20);

    [Fact]
    public async Task Printed_remedy_renews_the_certificate_of_a_queen_without_the_key_of_the_CA()
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 0);
        string file = Path.Combine(cluster.Folder, "cluster.json");
        ClusterFile description = ClusterFileReader.Load(file, Assert.Fail);
        var own = new CertificateFolder(cluster.Pki);
        PutEnding(own, own, "queen-1", ClusterCertificates.QueenSubject(description, description.Queens[0]));
        string keeper = Directory.CreateDirectory(Path.Combine(cluster.Folder, "machine-with-key")).FullName;
        (await Tool.RunAsync("cp", ["-a", file, cluster.Pki, keeper])).Must();
        File.Delete(own.AuthorityKeyFile);
        await cluster.StartAllAsync();
        string remedy = await cluster.UntilAdvisedAsync(Rule, "the certificate of queen-1 expires in");

        await PrintedCommand.RunAsync(cluster, PrintedCommand.Find(remedy, "hive certs", ("FILE", $"{keeper}/cluster.json")));
        (await Tool.RunAsync("cp", [$"{keeper}/pki/queen-1.crt", $"{keeper}/pki/queen-1.key", cluster.Pki])).Must();
        await cluster.StopAsync("queen-1");
        await cluster.StartAllAsync();

        await UntilRenewedAsync(cluster, "queen-1");
    }

    [Fact]
    public async Task Printed_remedy_renews_the_certificate_of_a_drone_that_has_joined()
    {
        Needs.Root();
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string machine = Path.Combine(cluster.Folder, "joined-machine"), keptKey = Path.Combine(cluster.Folder, "kept.key");
        string[] options = ["--name", "joined", "--data", machine, "--listen", TestCluster.FreeAddresses(1)[0], "--runtime", "process"];
        void Join(ToolResult line) => cluster.Start("joined", [Tool.Hive, .. line.Must().Output.Trim().Split(' ')[1..], .. options]);
        ToolResult firstLine = await cluster.HiveAsync("token", "create");
        Join(firstLine);
        await cluster.UntilReadyAsync("joined");
        await cluster.StopAsync("joined");
        var queen = new CertificateFolder(cluster.Pki);
        var subject = new CertificateSubject(CertificateNames.UserOfNode("joined"), CertificateNames.Nodes, ["joined"]);
        PutEnding(queen, new CertificateFolder(Path.Combine(machine, "pki")), "joined", subject);
        File.Move(queen.AuthorityKeyFile, keptKey);
        Join(firstLine);
        string remedy = await cluster.UntilAdvisedAsync(Rule, "the certificate of joined expires in");

        Assert.Contains("copy ca.key to a queen", remedy, StringComparison.Ordinal);
        File.Copy(keptKey, queen.AuthorityKeyFile);
        await cluster.StopAsync("joined");
        Join(await PrintedCommand.RunAsync(cluster, PrintedCommand.Find(remedy, "hive token create")));

        await UntilRenewedAsync(cluster, "joined");
        await cluster.UntilReadyAsync("joined");
    }

    /// <summary>Stores a certificate that was issued almost a year ago.</summary>
    private static void PutEnding(CertificateFolder issuer, CertificateFolder holder, string name, CertificateSubject subject)
    {
        using CertificateAuthority authority = issuer.LoadAuthorityWithKey();
        IssuedCertificate issued;
        TimeSpan left;
        // The length of a life is random.
        do
        {
            issued = authority.Issue(subject, Use, DateTimeOffset.UtcNow - CertificateLife.Usual + Left);
            using var certificate = X509Certificate2.CreateFromPem(issued.CertificatePem);
            left = certificate.NotAfter - DateTime.Now;
        }
        while (left < Left / 2);
        holder.Put(name, issued);
    }

    /// <summary>A member that has not reported yet has no trouble either, so this first waits for its report.</summary>
    private static async Task UntilRenewedAsync(TestCluster cluster, string name)
    {
        await cluster.Client.UntilAsync(
            "/hive/v1/facts", facts => $"{facts["certificates"]}".Contains(name, StringComparison.Ordinal), $"{name} has reported");
        await cluster.UntilMendedAsync(Rule);
    }
}
