using Hive.Drone.Contracts;
using Hive.Drone.Session;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Tells the queens that the drone ends: with its machine, or for a short time.</summary>
internal sealed class NodeDeparture(DroneLoop loop, NodeKeeper keeper, IQueenLink link, DroneOptions options)
{
    /// <summary>Maximum time to inform the queens, because they may be stopping too.</summary>
    private static readonly TimeSpan AnnouncementTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Maximum time for pods to end when the machine shuts down. The drone's unit allows 60 s.</summary>
    private static readonly TimeSpan HaltTimeout = TimeSpan.FromSeconds(45);

    /// <summary>Stops all pods, because the machine shuts down. Call it while the loop and the keeper run.</summary>
    public async Task ShutDownAsync()
    {
        loop.Session.Step(new SessionInput.ShutdownBegan());
        // The node says it first, so that stand-ins start while its pods stop.
        await keeper.TellShutdownAsync().WaitAsync(AnnouncementTimeout, options.Clock).IgnoreFailure();
        await loop.HaltAsync().WaitAsync(HaltTimeout, options.Clock).IgnoreFailure();
    }

    /// <summary>
    /// Announces that the drone will return, and that its pods run on. Call it after the loop and the
    /// keeper have ended. If no queen answers at once, the absence is treated like a failure.
    /// </summary>
    public async Task AnnounceAbsenceAsync()
    {
        loop.Session.Step(new SessionInput.Stopped());
        if (!loop.Session.Current.AnnouncesAbsence) return;
        HostTime sentAt = loop.Machine.Now.Host;
        bool isConfirmed = await TryAnnounceAsync();
        if (!isConfirmed) return;
        loop.Session.Step(new SessionInput.AbsenceConfirmed(sentAt, loop.Machine.Now.Host));
        if (loop.Session.Current.AbsenceDeadline is { } deadline) loop.Machine.Deadline.Write(deadline);
    }

    private async Task<bool> TryAnnounceAsync()
    {
        using var timeout = new CancellationTokenSource(AnnouncementTimeout, options.Clock);
        try
        {
            DateTimeOffset until = options.Clock.GetUtcNow().AddSeconds(NodeAbsence.Seconds);
            LinkAnswer<bool> answer = await link.AnnounceAbsenceAsync(options.NodeName, until, timeout.Token);
            return answer.Ok;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            options.Log.Notice("this drone could not tell a queen that it stops for a short time: its pods may be replaced");
            return false;
        }
    }
}
