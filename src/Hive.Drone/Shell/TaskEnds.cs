using System.Runtime.CompilerServices;

namespace Hive.Drone.Shell;

internal static class TaskEnds
{
    /// <summary>Waits for the task's end, whatever its result. Keeps the caller's context, which is the simulator's scheduler.</summary>
    public static ConfiguredTaskAwaitable IgnoreFailure(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
}
