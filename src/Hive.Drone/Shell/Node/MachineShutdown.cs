using System.Diagnostics;

namespace Hive.Drone.Shell;

/// <summary>Checks whether the whole machine is shutting down, or only the drone.</summary>
internal static class MachineShutdown
{
    /// <summary>systemd is busy at a shutdown. With the time that pods get to stop, this stays below the 60 s of the unit.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Asks systemd. Without systemd, the answer is no.</summary>
    public static async Task<bool> IsUnderWayAsync()
    {
        if (!Directory.Exists("/run/systemd/system")) return false;
        using var limit = new CancellationTokenSource(Timeout);
        try
        {
            using Process asked = Process.Start(new ProcessStartInfo("systemctl", ["is-system-running"])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            string answer = await asked.StandardOutput.ReadToEndAsync(limit.Token);
            return answer.Trim() == "stopping";
        }
        catch (Exception failure) when (failure is System.ComponentModel.Win32Exception or OperationCanceledException)
        {
            return false;
        }
    }
}
