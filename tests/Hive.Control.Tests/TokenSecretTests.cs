using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class TokenSecretTests : IDisposable
{
    private readonly Cluster _cluster = Cluster.Leading(new NamespaceController(), new NamespaceContentsController());
    private readonly ECDsa _key = ECDsa.Create(), _otherKey = ECDsa.Create();

    [Fact]
    public void Token_gets_the_renewed_certificate_of_its_authority()
    {
        string renewed = Sign(_key, years: 20);

        Assert.Equal(renewed, CopyAfterRenewal(Sign(_key, years: 10), renewed));
    }

    [Fact]
    public void Token_keeps_the_certificate_of_another_authority()
    {
        string foreign = Sign(_otherKey, years: 10);

        Assert.Equal(foreign, CopyAfterRenewal(foreign, Sign(_key, years: 20)));
    }

    [Fact]
    public void Token_keeps_a_bundle_of_its_user()
    {
        string bundle = $"{Sign(_key, years: 10)}\n{Sign(_otherKey, years: 10)}";

        Assert.Equal(bundle, CopyAfterRenewal(bundle, Sign(_key, years: 20)));
    }

    public void Dispose()
    {
        _key.Dispose();
        _otherKey.Dispose();
    }

    private static string Sign(ECDsa key, int years)
    {
        var request = new CertificateRequest("CN=authority", key, HashAlgorithmName.SHA256);
        using X509Certificate2 signed = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(years));
        return signed.ExportCertificatePem();
    }

    private string CopyAfterRenewal(string copy, string renewed)
    {
        _cluster.Settle();
        _cluster.Put(new Secret
        {
            Metadata = new ObjectMeta
            {
                Name = "deploy",
                Namespace = "default",
                Annotations = StringMap.Of(("kubernetes.io/service-account.name", "default")),
            },
            Type = SecretType.KubernetesIoServiceAccountToken,
            Data = OrdinalMap<Bytes>.Empty.With("ca.crt", Bytes.FromText(copy)),
        });
        _cluster.PutRaw(HiveKeys.ClusterCa, renewed);
        _cluster.Settle();
        return $"{_cluster.Get<Secret>("default", "deploy").Data["ca.crt"]}";
    }
}
