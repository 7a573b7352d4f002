using System.Net;
using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// Keeps <c>client.json</c> and <c>kubeconfig</c> of this machine in step with the membership: they were written when the machine joined, and queens that came later are as good.
/// </summary>
internal sealed class ClientFiles(CurrentCluster current, QueenEntry self, CertificateFolder certificates, ILogger log)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);

    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            await run.NextBeatAsync(LookEvery);
            Update(run);
        }
    }

    private void Update(LoopRun run)
    {
        if (!certificates.Has(ClusterCertificates.Admin)) return;
        (ClusterFile cluster, bool isComplete) = current.Read();
        // The machine's own queen first, for kubectl asks only that one. Queens that share a machine share these files, too.
        if (cluster.Queens.Count(queen => HostOf(queen) == HostOf(self)) == 1)
        {
            cluster = cluster with { Queens = [.. cluster.Queens.OrderByDescending(queen => queen.Name == self.Name)] };
        }
        try
        {
            ClientProfile profile = ClientProfile.Load(ClusterCertificates.ProfileOf(cluster));
            IReadOnlyList<string> written = cluster.StoreOnly ? profile.Etcd : profile.Queens;
            string[] wanted = [.. cluster.Queens.Select(queen => $"https://{queen.Home}")];
            // A queen that was added a moment ago has no address yet: it is in the files already, and stays there.
            if (isComplete ? written.SequenceEqual(wanted) : wanted.All(written.Contains)) return;
            ClusterCertificates.WriteClients(cluster, certificates);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ClientProfileException)
        {
            log.ClientFilesNotWritten(failure.Message);
            // An administrator may remove the profile on purpose.
            if (failure is not ClientProfileException) run.Fail(failure.Message);
        }
    }

    private static IPAddress HostOf(QueenEntry queen) => IPEndPoint.Parse(queen.Home).Address;
}
