using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Commands.Health;
using Hive.Configuration;
using Hive.Platform;

namespace Hive.Doctor;

/// <summary>Checks how long the certificates in the cluster's folder are still valid.</summary>
internal sealed class CertificateCheck : ICheck
{
    private const int Soon = 30;

    public Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        string? folder = patient.Cluster is { } cluster ? ClusterCertificates.FolderOf(cluster).Path : null;
        if (!Directory.Exists(folder)) return Task.FromResult<IReadOnlyList<Finding>>([]);
        string[] files = [.. Directory.EnumerateFiles(folder, "*.crt").Order(StringComparer.Ordinal)];
        Finding[] troubled = [.. files.Select(Judge).OfType<Finding>()];
        return Task.FromResult<IReadOnlyList<Finding>>(
            troubled.Length > 0 || files.Length == 0
                ? troubled
                : [new Finding("certificates", Verdict.Ok, $"all {files.Length} are valid for more than {Soon} days")]);
    }

    private static Finding? Judge(string file)
    {
        const string Renew = "renew them with `hive certs`, and copy the files to the machines that use them";
        string name = Path.GetFileName(file);
        try
        {
            using X509Certificate2 certificate = X509Certificate2.CreateFromPem(SystemFile.ReadText(file));
            double days = (certificate.NotAfter.ToUniversalTime() - DateTime.UtcNow).TotalDays;
            if (days > Soon) return null;
            return days > 0
                ? new Finding("certificates", Verdict.Warning, $"{name} expires in {days:0} days", Renew)
                : new Finding("certificates", Verdict.Bad, $"{name} expired {-days:0} days ago", Renew);
        }
        catch (Exception unreadable) when (unreadable is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return new Finding("certificates", Verdict.Bad, $"{name} cannot be read: {unreadable.Message}",
                "run `hive certs`, which issues it again or says from where to copy it");
        }
    }
}
