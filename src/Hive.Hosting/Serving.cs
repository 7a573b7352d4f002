using Hive.Platform;
using Hive.Queen;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>The time between the start and the end of a queen or drone.</summary>
internal static class Serving
{
    /// <summary>
    /// How long a service counts as starting while its cluster has no majority.
    /// After an upgrade the next machine waits for this one to be of use again.
    /// </summary>
    internal static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(20);

    private const int Failed = 1;

    /// <summary>Waits until the daemon must stop, was removed from the cluster, or cannot continue.</summary>
    internal static async Task<int> UntilStoppedAsync(string name, Task<Exception> failure, Lifetime lifetime, ILoggerFactory loggers)
    {
        // A service that has failed during its start must not count as updated: the next machine would be updated, too.
        if (!failure.IsCompleted) ServiceManager.SayReady();
        Task stop = lifetime.WaitAsync();
        if (await Task.WhenAny(stop, failure) == stop) return 0;
        Exception reason = await failure;
        if (reason is QueenDismissedException dismissed) return Leave(name, dismissed, loggers);
        loggers.CreateLogger(name).CannotGoOn(reason, name, reason.Message);
        return Failed;
    }

    /// <summary>Ends a queen that the cluster has dismissed. systemd would restart a service that ends before it was ready.</summary>
    internal static int Leave(string name, QueenDismissedException reason, ILoggerFactory loggers)
    {
        loggers.CreateLogger(name).LeftCluster(reason.Message);
        ServiceManager.SayReady();
        return 0;
    }
}
