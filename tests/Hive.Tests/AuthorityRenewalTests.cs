using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Context;
using Hive.Hosting;
using Hive.Platform.Certificates;
using Hive.Tests.AsEtcd;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Tests;

/// <summary>The certificates of a cluster outlast its authority's first certificate.</summary>
public sealed class AuthorityRenewalTests : IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow);

    private ClusterFile Cluster => ClusterFile.Single("old", _scratch["data"], 6443, 2379, 0, 10250, "auto");

    private DateTimeOffset Now => _clock.GetUtcNow();

    [Fact]
    public async Task Queen_that_never_restarts_is_trusted_for_thirty_years()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(Cluster, Now);
        ClusterCertificates.WriteClients(Cluster, folder);
        var own = new OwnCertificate(folder.Load("queen-1"));
        var firstTrust = new CertificateTrust(folder.LoadAuthority(), _clock);
        var renewal = new CertificateRenewal(own, new QueenCertificate(Cluster, "queen-1", _clock), _clock, Assert.Fail);

        for (int season = 0; season < 30 * 4; season++)
        {
            _clock.Advance(TimeSpan.FromDays(91));
            await renewal.StepAsync(CancellationToken.None);

            using X509Certificate2 authority = folder.LoadAuthority();
            Assert.True(authority.NotAfter - Now > TimeSpan.FromDays(3 * 365), $"at {Now}, the CA ends at {authority.NotAfter}");
            Assert.Null(firstTrust.Problem(own.Current, CertificatePurpose.QueenAsServer));
        }

        string kubeconfig = await File.ReadAllTextAsync(_scratch["data/kubeconfig"]);
        Assert.Contains(Convert.ToBase64String(await File.ReadAllBytesAsync(folder.AuthorityFile)), kubeconfig, StringComparison.Ordinal);
    }

    [Fact]
    public void Renewal_by_a_clock_that_is_years_ahead_is_valid_today()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(Cluster, Now);

        ClusterCertificates.Renew(Cluster, Now.AddYears(8));

        using X509Certificate2 authority = folder.LoadAuthority();
        Assert.True(authority.NotAfter > Now.AddYears(17));
        Assert.False(CertificateLife.IsEarly(authority, Now));
    }

    [Theory]
    [InlineData("rsa")]
    [InlineData("ec")]
    public void Own_authority_is_renewed_only_on_request(string kind)
    {
        using var own = new OwnAuthority(_scratch["data/pki"], kind);
        CertificateFolder folder = ClusterCertificates.Ensure(Cluster, Now);
        string first = File.ReadAllText(folder.AuthorityFile);
        DateTimeOffset afterItsEnd = Now.AddYears(3);

        ClusterCertificates.Ensure(Cluster, afterItsEnd);
        Assert.Equal(first, File.ReadAllText(folder.AuthorityFile));

        Assert.True(ClusterCertificates.RenewAuthority(folder, afterItsEnd));
        Assert.True(AuthorityRenewal.Renews(File.ReadAllText(folder.AuthorityFile), first));
    }

    [Fact]
    public void Expired_authority_admits_neither_a_stranger_nor_an_expired_certificate()
    {
        using var expired = CertificateAuthority.Create("old", Now.AddYears(-11));
        using var namesake = CertificateAuthority.Create("old", Now);
        var trust = new CertificateTrust(X509Certificate2.CreateFromPem(expired.CertificatePem));
        var admin = new CertificateSubject("admin", CertificateNames.Masters, []);
        string? ProblemOf(CertificateAuthority signer, DateTimeOffset issued) =>
            trust.Problem(signer.Issue(admin, CertificateUse.Client, issued).ToCertificate(), CertificatePurpose.Client);

        Assert.Null(ProblemOf(expired, Now));
        Assert.Contains("is valid only", ProblemOf(expired, Now.AddYears(-2)), StringComparison.Ordinal);
        Assert.Contains("is not signed by", ProblemOf(namesake, Now), StringComparison.Ordinal);
    }

    [Fact]
    public void Identity_of_the_cluster_stays_the_hash_of_its_first_certificate()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(Cluster, Now);
        using X509Certificate2 first = folder.LoadAuthority();
        string ofEarlierReleases = first.GetCertHashString(HashAlgorithmName.SHA256);

        Assert.True(ClusterCertificates.RenewAuthority(folder, Now.AddYears(7)));
        Assert.True(ClusterCertificates.RenewAuthority(folder, Now.AddYears(14)));

        using X509Certificate2 third = folder.LoadAuthority();
        Assert.Equal((ofEarlierReleases, ofEarlierReleases), (ClusterIdentity.Of(first), ClusterIdentity.Of(third)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Drone_keeps_its_identity_while_the_key_of_the_authority_stays(bool hasSameKey)
    {
        using ECDsa key = ECDsa.Create(), otherKey = ECDsa.Create();
        X509Certificate2 Sign(ECDsa signer, int years) =>
            new CertificateRequest("CN=own", signer, HashAlgorithmName.SHA256).CreateSelfSigned(Now, Now.AddYears(years));
        using X509Certificate2 first = Sign(key, years: 1), second = Sign(hasSameKey ? key : otherKey, years: 2);
        string folder = Directory.CreateDirectory(_scratch["drone"]).FullName;
        new ClusterIdentityFile(folder, first).Record();

        var file = new ClusterIdentityFile(folder, second);
        file.Record();

        Assert.Equal(ClusterIdentity.Of(hasSameKey ? first : second), file.Read());
    }

    [Fact]
    public void Folder_takes_no_certificate_of_another_key_and_no_earlier_one()
    {
        CertificateFolder folder = ClusterCertificates.Ensure(Cluster, Now);
        string first = File.ReadAllText(folder.AuthorityFile);
        ClusterCertificates.RenewAuthority(folder, Now.AddYears(1));
        string renewed = File.ReadAllText(folder.AuthorityFile);
        using var namesake = CertificateAuthority.Create("old", Now.AddYears(5));

        Assert.All([first, namesake.CertificatePem, "", "noise"], offer => Assert.False(folder.TakeRenewedAuthority(offer)));
        Assert.Equal(renewed, File.ReadAllText(folder.AuthorityFile));
    }

    [Theory]
    [InlineData(-20, null)]
    [InlineData(-3, "expires at")]
    [InlineData(1, "expired at")]
    public void Command_names_the_end_of_the_users_certificate(int daysAfterEnd, string? words)
    {
        CertificateFolder folder = ClusterCertificates.Ensure(Cluster, Now);
        using X509Certificate2 admin = folder.Load(ClusterCertificates.Admin);
        var profile = new ClientProfile { CertificateFile = folder.CertificateFile(ClusterCertificates.Admin) };

        string? warning = ProfileExpiry.FindWarning(profile, "kubeconfig", admin.NotAfter.AddDays(daysAfterEnd));

        if (words is null) Assert.Null(warning);
        else Assert.Contains(words, warning, StringComparison.Ordinal);
    }

    public void Dispose() => _scratch.Dispose();
}
