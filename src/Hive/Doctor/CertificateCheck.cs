using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Commands.Health;
using Hive.Configuration;
using Hive.Diagnoses;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Doctor;

/// <summary>Checks how long the certificates in the cluster's folder are still valid.</summary>
internal sealed class CertificateCheck : ICheck
{
    public Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        CertificateFolder? folder = patient.Cluster is { } cluster ? ClusterCertificates.FolderOf(cluster) : null;
        if (folder is null || !Directory.Exists(folder.Path)) return Task.FromResult<IReadOnlyList<Finding>>([]);
        string[] files = [.. Directory.EnumerateFiles(folder.Path, "*.crt").Order(StringComparer.Ordinal)];
        Finding[] troubled = [.. files.Select(file => Judge(file, folder)).OfType<Finding>()];
        return Task.FromResult<IReadOnlyList<Finding>>(
            troubled.Length > 0 || files.Length == 0
                ? troubled
                : [new Finding("certificates", Verdict.Ok, $"all {files.Length} are valid, and none expires soon")]);
    }

    /// <summary>
    /// False if no program checks the certificate's dates. Tokens are checked by the key alone. Only clients
    /// such as kubectl check the CA's dates, and they use this folder only if it has the administrator's certificate.
    /// </summary>
    private static bool DoDatesCount(string file, CertificateFolder folder)
    {
        if (file == folder.CertificateFile(ClusterCertificates.ServiceAccounts)) return false;
        return file != folder.AuthorityFile || folder.Has(ClusterCertificates.Admin);
    }

    private static Finding NotValidYet(string name, X509Certificate2 certificate) => new(
        "certificates", Verdict.Bad, $"{name} is valid only from {certificate.NotBefore.ToUniversalTime():u}",
        "set this machine's clock. If it is right, run `hive certs --renew-authority` on a queen that has ca.key, and restart that queen");

    private static Finding? Judge(string file, CertificateFolder folder)
    {
        string name = Path.GetFileName(file);
        try
        {
            using X509Certificate2 certificate = X509Certificate2.CreateFromPem(SystemFile.ReadText(file));
            if (!DoDatesCount(file, folder)) return null;
            if (CertificateLife.IsEarly(certificate, DateTimeOffset.UtcNow)) return NotValidYet(name, certificate);
            TimeSpan left = certificate.NotAfter.ToUniversalTime() - DateTime.UtcNow;
            TimeSpan life = CertificateLife.Of(certificate);
            Vital vital = file == folder.AuthorityFile ? Vitals.OfAuthority(name, left, life) : Vitals.OfCertificate(name, left, life);
            return vital.Severity is null ? null : Finding.Of("certificates", vital);
        }
        catch (Exception unreadable) when (unreadable is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return new Finding("certificates", Verdict.Bad, $"{name} cannot be read: {unreadable.Message}",
                "run `hive certs`, which issues it again or says from where to copy it");
        }
    }
}
