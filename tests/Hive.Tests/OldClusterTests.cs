using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>A cluster that was founded long ago boots today. kubectl judges its certificates, because it checks the CA's dates.</summary>
public sealed class OldClusterTests
{
    [Theory]
    [InlineData(400)]
    [InlineData(3640)]
    [InlineData(4000)]
    public async Task Old_cluster_starts_and_passes_the_doctors_check_of_certificates(int days)
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        Directory.Delete(cluster.Pki, recursive: true);
        Found(cluster, DateTimeOffset.UtcNow.AddDays(-days));

        await StartAsync(cluster);

        await UntilPodsGetTheAuthorityAsync(cluster);
        (await cluster.KubectlAsync("get", "nodes")).Must();
        Assert.Contains("are valid, and none expires soon", await DoctorAsync(cluster), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Printed_remedy_brings_kubectl_back_after_the_end_of_an_own_authority()
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        var folder = new CertificateFolder(cluster.Pki);
        DateTimeOffset founded = DateTimeOffset.UtcNow.AddDays(-40);
        Directory.Delete(cluster.Pki, recursive: true);
        PutOwnAuthority(folder, founded, founded.AddDays(30));
        Found(cluster, founded);
        string expired = await File.ReadAllTextAsync(folder.AuthorityFile);
        await StartAsync(cluster);
        Assert.NotEqual(0, (await cluster.KubectlAsync("get", "nodes")).ExitCode);
        Assert.Contains("hive certs --renew-authority", await DoctorAsync(cluster), StringComparison.Ordinal);
        Assert.Contains("hive certs --renew-authority", (await cluster.HiveAsync("why")).All, StringComparison.Ordinal);

        (await Tool.RunAsync(Tool.Hive, ["certs", "--renew-authority", "--cluster", FileOf(cluster)])).Must();

        (await cluster.KubectlAsync("get", "nodes")).Must();
        await UntilPodsGetTheAuthorityAsync(cluster);

        // The folder of another queen still has the expired certificate.
        string renewed = await File.ReadAllTextAsync(folder.AuthorityFile);
        folder.PutAuthority(expired);
        await Poll.UntilAsync(() => File.ReadAllText(folder.AuthorityFile) == renewed, "the queen takes the CA from the store");
    }

    [Fact]
    public async Task Printed_remedy_mends_a_cluster_that_was_founded_with_a_clock_that_was_ahead()
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        Directory.Delete(cluster.Pki, recursive: true);
        Found(cluster, DateTimeOffset.UtcNow.AddDays(400));
        cluster.Start("queen-1");
        await Poll.UntilAsync(() => cluster.Printed("queen-1", "log").Contains("is announced", StringComparison.Ordinal), "the queen runs");
        Assert.Contains("hive certs --renew-authority", await DoctorAsync(cluster), StringComparison.Ordinal);

        (await Tool.RunAsync(Tool.Hive, ["certs", "--renew-authority", "--cluster", FileOf(cluster)])).Must();
        await cluster.StopAsync("queen-1");
        cluster.Start("queen-1");

        await cluster.UntilServingAsync("queen-1");
        (await cluster.KubectlAsync("get", "namespaces")).Must();
        Assert.Contains("are valid, and none expires soon", await DoctorAsync(cluster), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Drone_that_was_off_for_fourteen_months_is_named_with_its_certificate()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1, nodeTimeout: "4s");
        await cluster.StopAsync("drone-1");
        var folder = new CertificateFolder(cluster.Pki);
        using (CertificateAuthority authority = folder.LoadAuthorityWithKey())
        {
            var subject = new CertificateSubject(CertificateNames.UserOfNode("drone-1"), CertificateNames.Nodes, ["drone-1"]);
            DateTimeOffset issued = DateTimeOffset.UtcNow.AddMonths(-14);
            folder.Put("drone-1", authority.Issue(subject, CertificateUse.Client | CertificateUse.Server, issued));
        }

        // A drone that has joined has no key with which it could sign its own certificate.
        File.Delete(folder.AuthorityKeyFile);
        cluster.Start("drone-1");

        await Poll.UntilAsync(async () =>
        {
            var answer = await cluster.Client.GetAsync("/hive/v1/why", CancellationToken.None);
            return $"{answer.Body}".Contains("refuse the drone of node drone-1, because its certificate expired", StringComparison.Ordinal);
        }, "the node's trouble names the certificate");
    }

    [Fact]
    public async Task Command_waits_while_a_member_renews_the_certificates()
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        Task<int> command;
        using (await DirectoryLock.TakeAsync(cluster.Pki, CancellationToken.None))
        {
            // The command awaits nothing but the lock.
            command = Local.CertificatesCommand.Create().Parse(["--cluster", FileOf(cluster)]).InvokeAsync();
            Assert.False(command.IsCompleted);
        }

        Assert.Equal(0, await command.WaitAsync(Poll.Limit));
    }

    private static string FileOf(TestCluster cluster) => Path.Combine(cluster.Folder, "cluster.json");

    private static void Found(TestCluster cluster, DateTimeOffset time)
    {
        ClusterFile file = ClusterFileReader.Load(FileOf(cluster), Assert.Fail);
        ClusterCertificates.WriteClients(file, ClusterCertificates.Ensure(file, time));
    }

    private static void PutOwnAuthority(CertificateFolder folder, DateTimeOffset start, DateTimeOffset end)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=own", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using X509Certificate2 authority = request.CreateSelfSigned(start, end);
        folder.PutAuthority(authority.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>The test's client needs the certificate that the queen issues at its start.</summary>
    private static async Task StartAsync(TestCluster cluster)
    {
        cluster.Start("queen-1");
        await Poll.UntilAsync(
            () => X509Certificate2.CreateFromPem(cluster.Profile.ReadCertificate()).NotAfter > DateTime.Now,
            () => $"the administrator has a valid certificate:\n{cluster.Printed("queen-1", "log")}");
        await cluster.UntilServingAsync("queen-1");
        cluster.Start("drone-1");
        await cluster.UntilReadyAsync("drone-1");
    }

    private static Task UntilPodsGetTheAuthorityAsync(TestCluster cluster) => Poll.UntilAsync(async () =>
    {
        var answer = await cluster.Client.GetAsync("/api/v1/namespaces/default/configmaps/kube-root-ca.crt", CancellationToken.None);
        if ((string?)answer.Body?["data"]?["ca.crt"] is not { } pem) return false;
        using var authority = X509Certificate2.CreateFromPem(pem);
        return authority.NotAfter > DateTime.Now.AddYears(3);
    }, "kube-root-ca.crt has a CA that lasts three more years");

    private static async Task<string> DoctorAsync(TestCluster cluster) =>
        (await cluster.HiveAsync("doctor", "--cluster", FileOf(cluster))).All;
}
