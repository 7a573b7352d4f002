using Hive.Drone.Shell;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;
using Hive.Standby;

namespace Hive.Simulation.Failovers;

/// <summary>A machine's disk and freezer, as one process of its drone sees them.</summary>
internal sealed class SimReplicaHost(SimDrone drone, SimProcess process, PodsWorld world, SimRandom random) : IReplicaHost
{
    private static readonly TimeSpan LongestWrite = TimeSpan.FromMilliseconds(150);

    public long FreeBytes => Images.IsFull ? 0 : 1L << 40;

    private SimImages Images => drone.Disk.Claims.Images;

    /// <summary>With this mutant, a former primary acts on its stored order.</summary>
    private bool StampsOldCopy => world.Plan.Mutant == Mutant.OldCopyGetsNewStamp
        && world.Witness.View.All<PersistentVolume>().All(volume => LocalStorage.NodeOf(volume.Value) != drone.Name);

    public IEnumerable<string> Names() => [.. Images.ByFolder.Keys];

    public IReplicaStore Open(string name)
    {
        Images.ByFolder.TryAdd(name, new SimImage());
        SimImage image = Images.ByFolder[name];
        long? resumedMount = image.IsResumed ? image.Mount : null;
        if (image.IsResumed) Remind(image.Order);
        else if (StampsOldCopy && image.Order is { } stored) Remind(stored with { AdmitsMounts = false });
        image.IsResumed = false;
        return new SimReplicaStore(name, drone, this, world) { ResumedMount = resumedMount };
    }

    public long DrawMountId() => StandbyLimits.LeastMountId + ((long)random.Below(1 << 24) << 24) + random.Below(1 << 24);

    public Task<string?> FindLackAsync(CancellationToken cancellation) => Task.FromResult<string?>(null);

    public async Task WhilePausedAsync(string[] paths, Func<Task> work, CancellationToken cancellation)
    {
        bool failsToFreeze = world.Has(Faults.FailingOrders) && random.OneIn(3);
        if (!failsToFreeze && world.Plan.Mutant != Mutant.PartnersAreNotCompared) Images.PausedUntil = world.Timeline.Now + CopyPause.Usual;
        try
        {
            await work();
        }
        finally
        {
            Images.PausedUntil = TimeSpan.Zero;
        }
    }

    /// <summary>Takes the time of some writes, in which any fault can come.</summary>
    public async Task WriteAsync(int count, CancellationToken cancellation)
    {
        await Task.Delay(random.Between(LongestWrite / 50, LongestWrite * count), process.Clock, cancellation);
        DemandRoom();
    }

    public Task WaitAsync(TimeSpan time, CancellationToken cancellation) => Task.Delay(time, process.Clock, cancellation);

    public void DemandRoom()
    {
        if (Images.IsFull) throw new IOException("No space left on device");
    }

    /// <summary>The process takes this order for a current one.</summary>
    private void Remind(ReplicaOrder? order)
    {
        if (order is null) return;
        process.Run(() => drone.Process!.Standby!.FollowAsync([order], showsIdleCopies: false, CancellationToken.None));
    }
}
