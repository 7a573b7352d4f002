using System.CommandLine;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform.Certificates;

namespace Hive.Local;

/// <summary>
/// <c>hive certs</c>: creates the authority and all certificates for a cluster file. Copy them to
/// the machines that need them.
/// </summary>
internal static class CertificatesCommand
{
    public static Command Create()
    {
        var command = new Command("certs", "Create the certificates, the kubeconfig and the client profile for a cluster file")
        {
            ClusterOption.File,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() =>
        {
            ClusterFile cluster = ClusterOption.Load(parsed.GetValue(ClusterOption.File) ?? "cluster.json");
            CertificateFolder folder = ClusterCertificates.Ensure(cluster, TimeProvider.System.GetUtcNow());
            (string? kubeconfig, string profile) = ClusterCertificates.WriteClients(cluster, folder);
            Console.WriteLine($"certificates: {folder.Path}");
            if (kubeconfig is not null) Console.WriteLine($"kubeconfig:   {kubeconfig}");
            Console.WriteLine($"profile:      {profile}");
            return Task.FromResult(0);
        }, cancellation));
        return command;
    }
}
