using System.Security.Cryptography.X509Certificates;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Certificates;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// Compares the certificate of a starting queen or drone with the cluster file. Where the authority's key is,
/// a certificate that is missing, damaged, expired or for other addresses is issued again. Elsewhere the message has the remedy.
/// </summary>
internal static class MemberCertificate
{
    /// <exception cref="UsageException">The queen cannot start.</exception>
    public static async Task<CertificateFolder> PrepareAsync(
        ClusterFile cluster, QueenEntry queen, ILogger log, CancellationToken cancellation)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        CheckFolder(folder, queen.Name, Remedy(queen.Name));
        // Before anything is issued, because issuing would replace a missing key by one that the other queens do not have.
        ClusterCertificates.CheckAccountsKey(folder);
        await RepairAsync(cluster, queen.Name, ClusterCertificates.QueenSubject(cluster, queen), Remedy(queen.Name), log, cancellation);
        return folder;
    }

    /// <exception cref="UsageException">The drone cannot start.</exception>
    public static Task PrepareAsync(ClusterFile cluster, DroneEntry drone, ILogger log, CancellationToken cancellation)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        CheckFolder(folder, drone.Name, RemedyOfDrone(drone.Name));
        CertificateSubject subject = ClusterCertificates.DroneSubject(cluster, drone);
        // Queens check only a drone's name. A joined drone's certificate has the address from which it called, which may be another one.
        if (!folder.HasAuthority) subject = subject with { Hosts = [] };
        return RepairAsync(cluster, drone.Name, subject, RemedyOfDrone(drone.Name), log, cancellation);
    }

    /// <exception cref="UsageException">The drone's certificate or the authority cannot be loaded.</exception>
    public static void Check(CertificateFolder folder, DroneEntry drone)
    {
        CheckFolder(folder, drone.Name, RemedyOfDrone(drone.Name));
        if (folder.Problem(drone.Name) is { } problem) throw new UsageException($"{problem}: {RemedyOfDrone(drone.Name)}");
    }

    public static string RemedyOfDrone(string name) =>
        $"on a machine that joined, stop the drone and run the line of a new `hive token create`, which keeps its volumes. Otherwise {Remedy(name)}";

    private static string Remedy(string name) =>
        $"run `hive certs` on the machine with ca.key, and copy {name}.crt and {name}.key from there";

    private static void CheckFolder(CertificateFolder folder, string name, string remedy)
    {
        if (ClusterCertificates.IsUnused(folder))
        {
            throw new UsageException($"there is no certificate for {name} in {folder.Path}: {remedy}, with ca.crt");
        }
        ClusterCertificates.CheckAuthority(folder);
    }

    private static async Task RepairAsync(
        ClusterFile cluster, string name, CertificateSubject subject, string remedy, ILogger log, CancellationToken cancellation)
    {
        CertificateFolder folder = ClusterCertificates.FolderOf(cluster);
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        string? unusable = folder.Problem(name);
        if ((unusable ?? Outdated(folder, name, subject, now)) is not { } problem) return;
        if (folder.HasAuthority)
        {
            using DirectoryLock held = await DirectoryLock.TakeAsync(folder.Path, cancellation);
            ClusterCertificates.Renew(cluster, now);
            ClusterCertificates.WriteClients(cluster, folder);
            log.CertificateReplaced(name, problem);
        }
        else if (unusable is not null)
        {
            throw new UsageException($"{name} cannot start, because {unusable}: {remedy}");
        }
        else
        {
            // It starts all the same: the clock may be wrong, and a drone's pods need it.
            log.CertificateOutdated(name, problem, remedy);
        }
    }

    private static string? Outdated(CertificateFolder folder, string name, CertificateSubject subject, DateTimeOffset now)
    {
        using X509Certificate2 present = folder.Load(name);
        string file = folder.CertificateFile(name);
        if (present.NotAfter < now) return $"{file} ended at {present.NotAfter.ToUniversalTime():u}";
        return subject.HostsMissingIn(present) is { Count: > 0 } missing ? $"{file} does not name {string.Join(", ", missing)}" : null;
    }
}
