using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Api.Http;
using Hive.Configuration;
using Hive.Hosting;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Tests.Loops;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Tests;

/// <summary>The certificates for a cluster file, in a separate folder.</summary>
public sealed class ClusterCertificateTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-certs-").FullName;
    private readonly ClusterFile _cluster;

    public ClusterCertificateTests() => _cluster =
        ClusterFile.Single("certs", _folder, apiPort: 1, etcdPort: 2, plainPort: 0, dronePort: 3, "process");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string Request()
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kubernetes, O=system:masters", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("kubernetes.default.svc");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSigningRequestPem();
    }

    private static string[] NamesOf(X509Certificate2 certificate)
    {
        X509SubjectAlternativeNameExtension names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().Single();
        return [.. names.EnumerateDnsNames(), .. names.EnumerateIPAddresses().Select(address => address.ToString())];
    }

    [Fact]
    public void Kubeconfig_begins_with_the_queen_of_this_machine()
    {
        QueenEntry own = _cluster.Queens[0];
        ClusterFile joined = _cluster with { Queens = [own with { Name = "founder", Api = "203.0.113.1:6443" }, own] };

        string file = ClusterCertificates.WriteClients(joined, ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow)).Kubeconfig!;

        string server = File.ReadLines(file).First(line => line.Contains("server:", StringComparison.Ordinal));
        Assert.Contains(own.Home, server, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Queen_waits_while_the_drone_beside_it_writes_the_other_certificates()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow);
        Task start;
        using (Hive.Platform.DirectoryLock.TryTake(folder.Path))
        {
            start = Hive.Local.LocalEntry.EnsureCertificateAsync(_cluster, _cluster.Queens[0].Name, CancellationToken.None);
            Assert.False(start.IsCompleted);
        }
        await start.WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Running_queen_renews_the_administrators_certificate_in_time()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        CertificateFolder folder = ClusterCertificates.Ensure(_cluster, clock.GetUtcNow());
        ClusterCertificates.WriteClients(_cluster, folder);
        string queen = _cluster.Queens[0].Name;
        var renewal = new CertificateRenewal(
            new OwnCertificate(folder.Load(queen)), new QueenCertificate(_cluster, queen, clock), clock, Assert.Fail);

        for (int day = 0; day < 8 * 365; day += 5, clock.Advance(TimeSpan.FromDays(5)))
        {
            await renewal.StepAsync(CancellationToken.None);

            using X509Certificate2 admin = folder.Load(ClusterCertificates.Admin);
            Assert.True(admin.NotAfter - clock.GetUtcNow() > TimeSpan.FromDays(100),
                $"day {day}: the certificate ends at {admin.NotAfter}");
            Assert.Contains(Convert.ToBase64String(File.ReadAllBytes(folder.CertificateFile(ClusterCertificates.Admin))),
                File.ReadAllText(Path.Combine(_cluster.DataFolder, "kubeconfig")), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Renewal_reports_a_wrong_CA_key_and_succeeds_when_the_right_one_is_back()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        CertificateFolder folder = ClusterCertificates.Ensure(_cluster, clock.GetUtcNow());
        string queen = _cluster.Queens[0].Name, keyFile = Path.Combine(folder.Path, "ca.key");
        var own = new OwnCertificate(folder.Load(queen));
        DateTime firstEnd = own.Current.NotAfter;
        string rightKey = await File.ReadAllTextAsync(keyFile);
        File.Copy(folder.KeyFile(queen), keyFile, overwrite: true);
        clock.Advance(TimeSpan.FromDays(300));
        var loops = new LoopSupervisor(clock);
        var renewal = new CertificateRenewal(own, new QueenCertificate(_cluster, queen, clock), clock, _ => { });

        await using LoopGroup running = loops.Start(new BackgroundLoop("renewal", renewal.RunAsync));

        await clock.AdvanceUntilAsync(TimeSpan.FromMinutes(5), () => loops.Report()[0].Trouble is not null, "a trouble");
        Assert.Contains("ca.key", loops.Report()[0].Trouble, StringComparison.Ordinal);
        await File.WriteAllTextAsync(keyFile, rightKey);
        await clock.AdvanceUntilAsync(TimeSpan.FromMinutes(5), () => loops.Report()[0].Trouble is null, "the recovery");
        Assert.True(own.Current.NotAfter > firstEnd);
    }

    [Fact]
    public async Task Queen_and_command_can_write_the_files_of_clients_at_the_same_time()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Factory.StartNew(() =>
        {
            for (int i = 0; i < 20; i++) ClusterCertificates.WriteClients(_cluster, folder);
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        string kubeconfig = await File.ReadAllTextAsync(Path.Combine(_cluster.DataFolder, "kubeconfig"));
        Assert.Contains("hive-admin", kubeconfig, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_cluster.DataFolder, "*.new"));
    }

    [Fact]
    public void Signer_ignores_the_names_in_the_request()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow);
        var signer = new ClusterSigner(_cluster, folder, TimeProvider.System);
        using X509Certificate2 remote = X509Certificate2.CreateFromPem(signer.SignNode(Request(), "n1", IPAddress.Parse("10.0.0.7")).Value);
        Assert.Equal("O=system:nodes, CN=system:node:n1", remote.Subject);
        Assert.Equal(["n1", "10.0.0.7"], NamesOf(remote));
        using X509Certificate2 local = X509Certificate2.CreateFromPem(signer.SignNode(Request(), "n1", IPAddress.Loopback).Value);
        Assert.Equal(["n1"], NamesOf(local));
        ClusterFile shared = _cluster with { Queens = [_cluster.Queens[0] with { Api = "10.0.0.7:6443" }] };
        using X509Certificate2 besideQueen = X509Certificate2.CreateFromPem(
            new ClusterSigner(shared, folder, TimeProvider.System).SignNode(Request(), "n1", IPAddress.Parse("10.0.0.7")).Value);
        Assert.Equal(["n1"], NamesOf(besideQueen));
    }

    [Fact]
    public void Names_of_the_settings_outlast_a_renewal_and_are_not_given_to_a_drone()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow);
        ClusterCertificates.Rename(_cluster, ["lb", "10.0.0.7"], DateTimeOffset.UtcNow);

        ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow.AddDays(300));

        using X509Certificate2 renewed = folder.Load("queen-1"), drone = X509Certificate2.CreateFromPem(
            new ClusterSigner(_cluster, folder, TimeProvider.System).SignNode(Request(), "n1", IPAddress.Parse("10.0.0.7")).Value);
        Assert.True(renewed.NotBefore > DateTime.Now.AddDays(200));
        Assert.Contains("lb", NamesOf(renewed));
        Assert.Equal(["n1"], NamesOf(drone));
    }

    [Fact]
    public void Machine_without_the_key_of_the_authority_creates_no_new_authority()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow);
        string authority = File.ReadAllText(folder.AuthorityFile);
        File.Delete(Path.Combine(folder.Path, "ca.key"));
        ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow);
        Assert.Equal(503, new ClusterSigner(_cluster, folder, TimeProvider.System).SignNode(Request(), "n1",
            IPAddress.Loopback).Error?.Code);
        File.Delete(folder.CertificateFile("queen-1"));
        UsageException refused = Assert.Throws<UsageException>(() => ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow));
        Assert.Contains("has no certificate for queen-1", refused.Message, StringComparison.Ordinal);
        Assert.Equal(authority, File.ReadAllText(folder.AuthorityFile));
    }

    [Fact]
    public void Renewal_keeps_the_key_that_signs_service_account_tokens()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(_cluster, DateTimeOffset.UtcNow);
        string accounts = File.ReadAllText(folder.KeyFile(ClusterCertificates.ServiceAccounts)),
            queen = File.ReadAllText(folder.KeyFile("queen-1"));
        ClusterCertificates.Renew(_cluster, DateTimeOffset.UtcNow.AddDays(300));
        Assert.NotEqual(queen, File.ReadAllText(folder.KeyFile("queen-1")));
        Assert.Equal(accounts, File.ReadAllText(folder.KeyFile(ClusterCertificates.ServiceAccounts)));
    }
}
