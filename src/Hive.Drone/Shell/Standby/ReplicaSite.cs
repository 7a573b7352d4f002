using Hive.Standby;
using Microsoft.Extensions.Logging;

namespace Hive.Drone.Shell;

/// <summary>What all volumes of the class <c>standby</c> on one node share.</summary>
internal sealed record ReplicaSite(string Node, IReplicaHost Host, IReplicaPeers Peers, TimeProvider Clock, ILogger Log)
{
    private readonly Lock _gate = new();
    private long _lastNumber;
    private int _longReads;

    /// <summary>Returns true if a pod holds the folder with this path, or if that is not known yet.</summary>
    public required Func<string, bool> IsHeld { get; init; }

    /// <summary>Returns the number of sessions that this process has got.</summary>
    public Func<long> CountSessions { get; init; } = () => 0;

    public StandbyMutant Mutant { get; init; }

    /// <summary>Runs work that reads a whole volume. Does nothing while other such work runs.</summary>
    public async Task RunAloneAsync(Func<Task> work)
    {
        if (Interlocked.Exchange(ref _longReads, 1) == 1) return;
        try
        {
            await work();
        }
        finally
        {
            Volatile.Write(ref _longReads, 0);
        }
    }

    /// <summary>Returns a number for snapshots that are taken together. This process gives it to no others.</summary>
    public long NextSnapshotNumber(long above)
    {
        lock (_gate) return _lastNumber = Math.Max(_lastNumber, above) + 1;
    }
}
