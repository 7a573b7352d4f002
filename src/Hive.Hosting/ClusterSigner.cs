using System.Net;
using System.Security.Cryptography;
using Hive.Api.Authentication;
using Hive.Api.Documents;
using Hive.Api.Protocol;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Hosting;

/// <summary>
/// Gives the API server access to the cluster's authority. Signs certificates of nodes and of
/// approved client requests, and passes the authority's key to new queens.
/// </summary>
internal sealed class ClusterSigner(ClusterFile cluster, CertificateFolder folder, TimeProvider time) : ICertificateSigner
{
    private static readonly StatusError NoKey =
        StatusErrors.Unavailable("this queen does not have the key of the certificate authority; ask another queen");

    public string AuthorityPem => SystemFile.ReadText(folder.AuthorityFile);

    /// <summary>Everything that a machine needs to become a queen.</summary>
    /// <param name="current">The current cluster file.</param>
    public Outcome<QueenGrant> GrantQueen(ClusterFile current)
    {
        if (!folder.HasAuthority) return NoKey;
        return new QueenGrant(
            (current with
            {
                Data = ".",
                Drones = [],
                Audit = current.Audit || current.AuditPolicy is not null,
                AuditPolicy = null,
            }).ToJson(), AuthorityPem, SystemFile.ReadText(folder.AuthorityKeyFile),
            SystemFile.ReadText(folder.CertificateFile(ClusterCertificates.ServiceAccounts)),
            SystemFile.ReadText(folder.KeyFile(ClusterCertificates.ServiceAccounts)),
            ClusterCertificates.KeyFileOf(folder).Load().ToText());
    }

    public bool HoldsKey => folder.HasAuthority;

    public Outcome<string> SignNode(string requestPem, string node, IPAddress address, long removal = 0) =>
        Sign(authority => authority.Sign(requestPem, SubjectOf(node, address),
            CertificateUse.Client | CertificateUse.Server, time.GetUtcNow(), RemovalMark.Serial(removal)));

    public Outcome<string> SignClient(string requestPem, TimeSpan? life) =>
        Sign(authority => authority.SignClient(requestPem, life, time.GetUtcNow()));

    /// <summary>Leaves out the further names of the queens. A drone that calls through a load balancer seems to have its address.</summary>
    private CertificateSubject SubjectOf(string node, IPAddress address)
    {
        CertificateSubject subject = ClusterCertificates.DroneSubject(cluster, node, address);
        IEnumerable<string> ofQueens = ClusterCertificates.NamesOfSettings(folder).Concat(cluster.CertificateNames ?? []);
        return subject with { Hosts = [.. subject.Hosts.Except(ofQueens, StringComparer.OrdinalIgnoreCase)] };
    }

    private Outcome<string> Sign(Func<CertificateAuthority, string> sign)
    {
        if (!folder.HasAuthority) return NoKey;
        using CertificateAuthority authority = folder.LoadAuthorityWithKey(cluster.CertificateLife);
        try
        {
            return sign(authority);
        }
        catch (Exception malformed) when (malformed is CryptographicException or ArgumentException)
        {
            return StatusErrors.BadRequest("the certificate signing request is malformed, or its signature is invalid");
        }
    }
}
