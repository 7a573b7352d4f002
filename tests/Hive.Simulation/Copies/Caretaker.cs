using Hive.Control;
using Hive.Objects;
using Hive.Operations;
using Hive.Simulation.Failovers;
using Hive.Simulation.Operations;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;

namespace Hive.Simulation.Copies;

/// <summary>Does one piece of planned work after the other, as the manual describes it.</summary>
internal sealed class Caretaker(PodsWorld world, DatabaseOwner owner, OperationLeaders leaders, SimRandom random)
{
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>Under faults, the owner goes on to other work after this time.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    public int Tasks { get; private set; }

    /// <summary>True while the owner restores no damaged file, because the other copy may still have it.</summary>
    public bool IsLookingForFiles { get; set; }

    /// <summary>True if the database serves, and each volume has a current standby and no other copy.</summary>
    public bool IsWell => world.Replicas!.IsServing && owner.HasVolumes && leaders.Checker.Running is [] && owner.Records.All(
        record => record is { IsSettled: true, HasCopy: true, LateSince: null, Problem: null, Target: null, Candidate: null, Retired: [] });

    private StandbyRecord? Record => owner.Records.FirstOrDefault();

    private string[] Claims => [.. owner.Volumes.Select(volume => volume.Spec.ClaimRef!.Name)];

    /// <summary>Works on a cluster without faults, where each task has a bound on its cost.</summary>
    public async Task MaintainAsync()
    {
        (Func<Task> Work, Expectations Expected)[] tasks =
        [
            (() => RebootEachAsync(drains: true), Expectations.NoWholeCopy),
            (() => RebootEachAsync(drains: false), Expectations.NoWholeCopy),
            (MoveAsync, Expectations.CurrentCopy),
            (DrainBothAsync, Expectations.None),
        ];
        for (int left = 2; left > 0; left--)
        {
            await DemandWellAsync();
            (Func<Task> work, Expectations expected) = random.Pick(tasks);
            world.Copies!.Expected = expected | Expectations.ShortPauses;
            Tasks++;
            await work();
            await DemandWellAsync();
            world.Copies.Expected = Expectations.None;
        }
    }

    /// <summary>Works until the faults end.</summary>
    /// <param name="changesClass">False if the files could be damaged, which a change of the class refuses.</param>
    public async Task WorkUnderFaultsAsync(bool changesClass)
    {
        Func<Task>[] tasks = [MoveAsync, DrainBothAsync, DeleteAndRestoreAsync, changesClass ? ChangeClassTwiceAsync : MoveAsync];
        while (!world.IsHealed)
        {
            await world.Time.After(TimeSpan.FromSeconds(random.Between(0, 60)));
            if (!owner.HasVolumes) continue;
            Tasks++;
            await random.Pick(tasks)();
        }
    }

    public async Task DemandWellAsync()
    {
        await DemandAsync(() => IsWell, "volumes-recover");

        // The next task may stop the database again before the checker's next look.
        world.Copies!.CheckPause();
    }

    /// <summary>Writes the unreadable files again, but only if the warning asks for that.</summary>
    public void RestoreDamagedFiles()
    {
        foreach (PersistentVolume volume in owner.Volumes)
        {
            if (StandbyStorage.RecordOf(volume) is not { Problem: { StopsPods: false } problem } record) continue;
            if (!problem.Text.Contains("the files that cannot be read", StringComparison.Ordinal)) continue;
            SimImage image = world.Names.HolderOf(record.Primary)!.Disk.Claims.Images.ByFolder[LocalStorage.FolderOf(volume)!];
            if (image.Copies.TryGetValue(record.Epoch, out SimFiles? files)) files.IsDamaged = false;
        }
    }

    /// <summary>Under faults, a whole copy may never end.</summary>
    public Task AwaitWellAsync() => UntilAsync(() => IsWell);

    /// <summary>A node whose disk was full may keep files only after their record has expired. Hive lists them, and they stay.</summary>
    public async Task RemoveLeftBehindAsync()
    {
        foreach (SimDrone drone in world.Drones)
        {
            string[] kept = [.. drone.Disk.Claims.Images.ByFolder.Values.SelectMany(image => image.Kept.Keys)];
            IEnumerable<string> recorded = world.Copies!.Deleted.Where(one => one.Node == drone.Name).Select(one => one.Folder);
            foreach (string folder in kept.Except(recorded).ToArray()) await world.Copies.TryRemoveAsync(drone, folder);
        }
    }

    /// <summary>Deletes the database for good. In the end, no disk has anything of it.</summary>
    public async Task DeleteAsync()
    {
        // A node that was off during a change of the class keeps its former image. Hive lists it as left behind.
        Dictionary<string, long> origins = owner.Volumes
            .ToDictionary(volume => LocalStorage.FolderOf(volume)!, volume => StandbyStorage.RecordOf(volume)!.Origin);
        bool IsFormer(string folder, SimImage image) => image.Order?.Record.Origin < origins.GetValueOrDefault(folder);

        await owner.UninstallAsync();
        await DemandAsync(() => owner.Volumes is [] && world.Copies!.Deleted is [], "deleted-files-go");
        foreach (SimDrone drone in world.Drones)
        {
            bool hasFiles = drone.Disk.Claims.Images.ByFolder.Any(pair => pair.Value.Exists && !IsFormer(pair.Key, pair.Value));
            Violation.Unless(!hasFiles, "deleted-files-go", () => $"{drone} still has an image");
        }
    }

    private async Task RebootEachAsync(bool drains)
    {
        foreach (SimDrone drone in world.Drones.OrderBy(_ => random.Below(100)).ToArray())
        {
            if (drains) await DrainAsync(drone.Name);
            world.Note($"user: reboots {drone}");
            drone.Process!.Stop(isShutdown: true, drone.PowerOff);
            await UntilAsync(() => drone.IsOff);
            await world.Time.After(TimeSpan.FromSeconds(random.Pick([30, 80, 180])));
            drone.Start();
            await UntilAsync(() => NodeReadiness.IsReady(world.Witness.View.Find<Node>("", drone.Name)!.Value));
            await owner.CordonAsync(drone.Name, isCordoned: false);
            await DemandWellAsync();
        }
    }

    public Task MoveToAsync(string node) => RunAsync(new StandbyMove(Applications.Space, Claims[0], node));

    private Task MoveAsync() => MoveToAsync(random.Pick(world.Drones).Name);

    /// <summary>The primary's drain begins while no other node has a copy and takes the pods.</summary>
    private async Task DrainBothAsync()
    {
        if (Record is not { Standby: { } standby } record) return;
        await DrainAsync(standby);
        await DrainAsync(record.Primary);
        foreach (SimDrone drone in world.Drones) await RepeatAsync(() => owner.CordonAsync(drone.Name, isCordoned: false));
    }

    private async Task ChangeClassTwiceAsync()
    {
        foreach (string claim in Claims) await RunAsync(new ClassChange(Applications.Space, claim, ToStandby: false));
        await world.Time.After(TimeSpan.FromSeconds(random.Between(0, 30)));
        while (owner.Volumes.FirstOrDefault(IsLocal) is { } volume)
        {
            await RunAsync(new ClassChange(Applications.Space, volume.Spec.ClaimRef!.Name, ToStandby: true));
        }
    }

    private static bool IsLocal(PersistentVolume volume) =>
        StandbyStorage.RecordOf(volume) is null or { IsEnded: true } or { Change.Kind: StandbyChangeKind.ToLocal };

    private async Task DeleteAndRestoreAsync()
    {
        // The claims go one after the other, and the first must not expire while a silent node keeps its pod.
        if (!IsWell) return;
        string[] folders = [.. owner.Volumes.Select(volume => LocalStorage.FolderOf(volume)!)];
        await owner.UninstallAsync();
        await DemandAsync(() => owner.Volumes is [], "deleted-files-go");
        await world.Time.After(random.Between(TimeSpan.Zero, CopyChecker.Keep / 3));

        IEnumerable<DeletedVolume> deleted = world.Copies!.Deleted.Where(one => folders.Contains(one.Folder));
        await owner.ReinstallAsync([.. deleted.Select(one => one.ReadVolume()!)]);
    }

    private Task DrainAsync(string node) => RunAsync(new NodeDrain(node, LosesPods: false, LosesFiles: false, TimeoutSeconds: 280));

    private async Task RunAsync(Workflow workflow)
    {
        var request = new OperationRequest(workflow);
        var begun = await leaders.Desk.BeginAsync(request, leaders.Accounts.Present, _ => true, CancellationToken.None);
        world.Note($"user: {workflow.Describe()} {begun.Error?.Message}");
        await world.Time.After(Poll);
        await UntilAsync(() => leaders.Checker.Running is []);
    }

    private async Task RepeatAsync(Func<Task<string>> write)
    {
        while ((await write()).Length > 0) await world.Time.After(Poll);
    }

    public async Task DemandAsync(Func<bool> condition, string promise)
    {
        await UntilAsync(condition);
        if (!condition()) await UntilAsync(condition);
        Violation.Unless(condition(), promise, () => string.Join('\n', owner.Records.Select(Objects.Contracts.StandbyJson.Write)));
    }

    private async Task UntilAsync(Func<bool> condition)
    {
        TimeSpan end = world.Timeline.Now + Patience;
        while (!condition() && world.Timeline.Now < end) await world.Time.After(Poll);
    }
}
