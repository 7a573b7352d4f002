using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>Has systemd start the machine's service of upgrades, so that it need not run all the time.</summary>
internal static class UpgradeCall
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(3);

    public static void Ring(ILogger log)
    {
        try
        {
            // A new file, because a drone must not follow a link that a queen has put there.
            File.Delete(InstalledPaths.UpgradeBell);
            File.OpenHandle(InstalledPaths.UpgradeBell, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!File.Exists(InstalledPaths.UpgradeBell)) log.UpgradeNotCalled(failure.Message);
        }
    }

    /// <summary>Rings for a drone while an upgrade needs its machine. It asks the queens only if its renewals do not tell.</summary>
    public static BackgroundLoop Loop(RenewalNews news, KubernetesClient client, string node, Action ring) =>
        BackgroundLoop.Every("upgrade-news", Round, async run =>
        {
            bool isWanted = news.IsUpgradeWanted ?? await AskAsync(client, node, run.Cancellation);
            if (isWanted) ring();
        });

    private static async Task<bool> AskAsync(KubernetesClient client, string node, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync($"/hive/v1/drones/{node}/upgrade", cancellation);
        return answer.Ok && (bool?)answer.Body?["wanted"] == true;
    }
}
