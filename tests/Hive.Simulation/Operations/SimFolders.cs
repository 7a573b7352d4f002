using System.Collections.Immutable;
using Hive.Control;
using Hive.Features.Volumes;
using Hive.Objects;
using Hive.Operations;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;

namespace Hive.Simulation.Operations;

/// <summary>The drones' answers about folders. A folder's digest is its set of rows.</summary>
internal sealed class SimFolders(PodsWorld world, SimRandom random)
{
    private const int Refused = 422;
    private const int Unreachable = 502;

    private static readonly TimeSpan LongestTrip = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan LongFreeze = TimeSpan.FromSeconds(100);

    /// <summary>A runner looks at the node every 5 seconds.</summary>
    private static readonly TimeSpan LongestHang = TimeSpan.FromSeconds(15);

    public async Task<FolderFacts> DescribeAsync(string folder, string node, CancellationToken cancellation)
    {
        SimDrone drone = await ReachAsync(node, cancellation);
        ImmutableHashSet<string>? rows = drone.Disk.Claims.Rows.GetValueOrDefault(folder);
        string? pod = drone.Process!.Holders.OfFolder(folder);
        return new FolderFacts(folder, rows is not null, rows is null or { IsEmpty: true }, rows?.Count ?? 0, pod) { FreeBytes = 1L << 30 };
    }

    /// <summary>An interrupted copy may still arrive, because the target learns of the interruption late.</summary>
    public async Task CopyAsync(Step.CopyFolder step, CancellationToken cancellation)
    {
        ImmutableHashSet<string> digest = await ReadAsync(step.Folder, step.From, cancellation);
        await world.Time.After(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(random.Pick([10, 300, 5000]))));
        if (!world.IsHealed && random.OneIn(8)) FreezeForLong(random.OneIn(2) ? step.From : step.To);
        if (random.OneIn(2)) cancellation.ThrowIfCancellationRequested();

        ImmutableHashSet<string> archive = await ReadAsync(step.Folder, step.From, cancellation);
        Dictionary<string, ImmutableHashSet<string>> target = (await ReachAsync(step.To, cancellation)).Disk.Claims.Rows;
        if (target.GetValueOrDefault(step.Folder) is { IsEmpty: false } present)
        {
            if (!present.SetEquals(digest)) throw ClaimMove.InTheWay(step.Folder, step.To);
            return;
        }
        if (!archive.SetEquals(digest)) throw new OperationRefusal("the files have changed") { Code = Refused };
        target[step.Folder] = archive;
    }

    public async Task RemoveAsync(string folder, string node, CancellationToken cancellation)
    {
        bool isUsed = world.Witness.View.All<PersistentVolume>().Any(volume => VolumeEndpoint.Uses(volume.Value, folder, node));
        if (isUsed) throw new OperationRefusal("a volume has the folder") { Code = OperationRefusal.Conflict };

        SimDrone drone = await ReachAsync(node, cancellation);
        if (drone.Process!.Holders.OfFolder(folder) is { } pod)
        {
            throw new OperationRefusal($"the pod {pod} uses {folder}") { Code = OperationRefusal.Conflict };
        }
        drone.Disk.Claims.Rows.Remove(folder);
        world.Data.Check();
    }

    private async Task<ImmutableHashSet<string>> ReadAsync(string folder, string node, CancellationToken cancellation) =>
        (await ReachAsync(node, cancellation)).Disk.Claims.Rows.GetValueOrDefault(folder)
            ?? throw new OperationRefusal($"{node} has no folder {folder}") { Code = Refused };

    private void FreezeForLong(string node)
    {
        if (world.Drones.Single(one => one.Name == node).Process is not { } process) return;
        world.Note($"nemesis: {node} freezes during a copy");
        process.Scheduler.Freeze();
        world.Timeline.After(LongFreeze, process.Scheduler.Thaw);
    }

    /// <summary>A frozen drone keeps the connection open, so the caller must give up.</summary>
    private async Task<SimDrone> ReachAsync(string node, CancellationToken cancellation)
    {
        await world.Time.After(random.Between(TimeSpan.Zero, LongestTrip));
        SimDrone drone = world.Names.HolderOf(node) ?? world.Drones.First(one => one.Name == node);
        TimeSpan lastSign = world.Timeline.Now;
        while (drone.Process is { Scheduler.IsFrozen: true })
        {
            cancellation.ThrowIfCancellationRequested();
            if (!IsSilent(node) || world.Log.Leader is null) lastSign = world.Timeline.Now;
            Violation.Unless(world.Timeline.Now - lastSign < LongestHang, "operations-end", () => $"a call of the silent {node} hangs");
            await world.Time.After(LongestTrip * 10);
        }
        bool answers = drone is { IsCutOff: false, Process: not null };
        return answers ? drone : throw new OperationRefusal($"drone {node} does not answer") { Code = Unreachable };
    }

    private bool IsSilent(string name) => world.Witness.View.Find<Node>("", name) is { } node && NodeReadiness.IsSilent(node.Value);
}
