using System.Security.Cryptography.X509Certificates;
using Hive.Configuration;
using Hive.Platform.Certificates;
using Xunit;

namespace Hive.Tests.AsEtcd;

/// <summary>A user may put an authority into <c>pki/</c> before a cluster is founded.</summary>
public sealed class OwnAuthorityTests : IDisposable
{
    private readonly Scratch _scratch = new();

    private ClusterFile Cluster => ClusterFile.Single("own", _scratch["data"], 6443, 2379, 0, 10250, "auto");

    [Theory]
    [InlineData("rsa")]
    [InlineData("ec")]
    public void Own_authority_signs_and_Secrets_get_a_key(string kind)
    {
        using var own = new OwnAuthority(_scratch["data/pki"], kind);
        string before = File.ReadAllText(own.Certificate);

        CertificateFolder folder = ClusterCertificates.Ensure(Cluster, DateTimeOffset.UtcNow);

        using X509Certificate2 authority = folder.LoadAuthority(), queen = folder.Load("queen-1");
        Assert.Equal(before, File.ReadAllText(own.Certificate));
        Assert.Null(new CertificateTrust(authority).Problem(queen, CertificatePurpose.QueenAsServer));
        Assert.True(File.Exists(ClusterCertificates.KeyFileOf(folder).Path));
        // A queen that joins gets the key in this form.
        using CertificateAuthority loaded = folder.LoadAuthorityWithKey();
        CertificateAuthority.Load(loaded.CertificatePem, loaded.PrivateKeyPem).Dispose();
    }

    [Fact]
    public void Cluster_that_exists_gets_no_key_for_Secrets()
    {
        string keys = ClusterCertificates.KeyFileOf(ClusterCertificates.Ensure(Cluster, DateTimeOffset.UtcNow)).Path;
        File.Delete(keys);

        ClusterCertificates.Ensure(Cluster, DateTimeOffset.UtcNow);

        Assert.False(File.Exists(keys));
    }

    [Fact]
    public void Certificate_that_may_not_sign_is_refused_before_anything_is_issued()
    {
        using var own = new OwnAuthority(_scratch["data/pki"], maySign: false);

        var refused = Assert.Throws<UsageException>(() => ClusterCertificates.Ensure(Cluster, DateTimeOffset.UtcNow));

        Assert.Contains("CA:TRUE", refused.Message, StringComparison.Ordinal);
        Assert.Equal(2, Directory.GetFiles(_scratch["data/pki"]).Length);
    }

    public void Dispose() => _scratch.Dispose();
}
