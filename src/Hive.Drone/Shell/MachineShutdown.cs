using Hive.Platform.Programs;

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
        var call = new ProgramCall("systemctl", ["is-system-running"], Timeout);
        ProgramResult answer = await ProgramRunner.RunAsync(call, CancellationToken.None);
        return answer.Output.Trim() == "stopping";
    }
}
