using System.CommandLine;
using System.Security.Cryptography.X509Certificates;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Terminal;

namespace Hive.Local;

/// <summary>
/// <c>hive certs</c>: creates the authority and all certificates for a cluster file. Copy them to
/// the machines that need them.
/// </summary>
internal static class CertificatesCommand
{
    public static Command Create()
    {
        var renew = new Option<bool>("--renew-authority")
        {
            Description = "Sign the key of your own CA again, for ten years. Hive's own CA needs no command",
        };
        var command = new Command("certs", "Create the certificates, the kubeconfig and the client profile for a cluster file")
        {
            ClusterOption.File, renew,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(async () =>
        {
            ClusterFile cluster = ClusterOption.Load(parsed.GetValue(ClusterOption.File) ?? "cluster.json");
            CertificateFolder folder = ClusterCertificates.FolderOf(cluster);

            // A running queen or drone renews the same files.
            bool canIssue = folder.HasAuthority && folder.AuthorityProblem() is null;
            using DirectoryLock? held = canIssue ? await DirectoryLock.TakeAsync(folder.Path, cancellation) : null;
            ClusterCertificates.Ensure(cluster, TimeProvider.System.GetUtcNow());
            if (parsed.GetValue(renew)) RenewAuthority(cluster, folder);
            (string? kubeconfig, string profile) = ClusterCertificates.WriteClients(cluster, folder);
            Console.WriteLine($"certificates: {folder.Path}");
            if (kubeconfig is not null) Console.WriteLine($"kubeconfig:   {kubeconfig}");
            Console.WriteLine($"profile:      {profile}");
            TellEndOfAuthority(folder, isRenewed: parsed.GetValue(renew));
            return 0;
        }, cancellation));
        return command;
    }

    private static void RenewAuthority(ClusterFile cluster, CertificateFolder folder)
    {
        if (!folder.HasAuthority)
        {
            throw new UsageException($"{folder.AuthorityKeyFile} is missing. Run this command on a queen that has it");
        }
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        ClusterCertificates.RenewAuthority(folder, now);

        // If the cluster was founded with a clock that was ahead, the other certificates are not valid yet either.
        ClusterCertificates.Ensure(cluster, now);
    }

    private static void TellEndOfAuthority(CertificateFolder folder, bool isRenewed)
    {
        using X509Certificate2 authority = folder.LoadAuthority();
        string end = $"the CA ends at {authority.NotAfter.ToUniversalTime():u}";
        if (isRenewed)
        {
            ConsoleReporter.Instance.Say($"{end}. Make new kubeconfigs for other machines before its former end");
        }
        else if (!AuthorityRenewal.IsMadeByHive(authority))
        {
            ConsoleReporter.Instance.Warn($"{end}. It is your own, so Hive renews it only by `hive certs --renew-authority`");
        }
    }
}
