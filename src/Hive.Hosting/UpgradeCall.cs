using Hive.Client.Kubernetes;
using Hive.Configuration;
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

    /// <summary>Asks the queens for a drone whether an upgrade needs its machine, until the stop.</summary>
    public static async Task ListenAsync(KubernetesClient client, string node, ILogger log, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await Task.Delay(Round, stop);
                ApiAnswer answer = await client.GetAsync($"/hive/v1/drones/{node}/upgrade", stop);
                if (answer.Ok && (bool?)answer.Body?["wanted"] == true) Ring(log);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The drone stops.
        }
    }
}
