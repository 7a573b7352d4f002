using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Hosting;

/// <summary>A queen's certificate on disk. It is renewed if the authority's key is on this machine.</summary>
internal sealed class QueenCertificate(ClusterFile cluster, string name, TimeProvider time) : ICertificateStore
{
    private readonly CertificateFolder _folder = ClusterCertificates.FolderOf(cluster);

    public X509Certificate2? Read() => TryLoad(_folder, name);

    /// <summary>The authority and the administrator have no process of their own, and their times differ from the queen's.</summary>
    public bool IsAnotherDue()
    {
        using X509Certificate2? admin = _folder.HasAuthority ? TryLoad(_folder, ClusterCertificates.Admin) : null;
        DateTimeOffset now = time.GetUtcNow();
        bool isAdminDue = admin is not null && (CertificateLife.IsDue(admin, now) || CertificateLife.IsEarly(admin, now));
        return isAdminDue || (_folder.AuthorityProblem() is null && ClusterCertificates.IsAuthorityDue(_folder, now));
    }

    public async Task<string?> RenewAsync(CancellationToken cancellation)
    {
        if (!_folder.HasAuthority)
        {
            return $"the key of the certificate authority (ca.key) is not in {_folder.Path}. Run `hive certs` on the machine with the key, and copy {name}.crt and {name}.key here; no restart is necessary";
        }
        try
        {
            using DirectoryLock held = await DirectoryLock.TakeAsync(_folder.Path, cancellation);
            ClusterCertificates.Renew(cluster, time.GetUtcNow());
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return failure.Message;
        }
        catch (ArgumentException mismatch)
        {
            return $"check that ca.key in {_folder.Path} belongs to ca.crt: {mismatch.Message}";
        }
    }

    /// <summary>
    /// Null if the files cannot be read, because a renewal may be in progress. The next check will
    /// find them complete.
    /// </summary>
    internal static X509Certificate2? TryLoad(CertificateFolder folder, string name)
    {
        try
        {
            return folder.Load(name);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return null;
        }
    }
}
