using System.Collections.Immutable;
using Hive.Drone.Runtimes;
using Hive.Drone.Usage;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// Collects the node's shortages and faults for its status and for the planner. It touches no disk and
/// never waits for the drone's loop, so it can report a disk on which the loop hangs.
/// </summary>
internal sealed class HealthWatch(
    DroneLoop loop, PressureWatch pressure, DroneJournal journal, SandboxFailures sandboxes, DroneOptions options)
{
    private static readonly TimeSpan Every = TimeSpan.FromMilliseconds(500);
    private volatile NodeFault? _fault;

    public NodeHealth Current => new(pressure.Current, pressure.DiskUsers, _fault);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        using var probe = new DiskProbe(options.DataDirectory);
        ImmutableArray<string> told = [];
        while (true)
        {
            Report(FindFault(probe));
            ImmutableArray<string> conditions = [.. Current.Conditions()];
            if (!conditions.SequenceEqual(told) && loop.TryTellConditions(conditions)) told = conditions;
            await run.NextBeatAsync(Every);
        }
    }

    private NodeFault? FindFault(DiskProbe probe)
    {
        // A loop that hangs starts no pod. So the stall is reported sooner than a silent node would be.
        long patience = (long)(TimeSpan.FromSeconds(options.Settings().Get(SettingTable.NodeTimeout)) / 2 / Every);
        NodeFault? ofProbe = probe.Activity.Look(patience), ofJournal = journal.Activity.Look(patience);
        if ((ofProbe ?? ofJournal) is not { } ofDisk) return sandboxes.FaultAt(HostClock.Now());
        sandboxes.Clear();
        return ofDisk;
    }

    private void Report(NodeFault? fault)
    {
        if (fault?.Reason == _fault?.Reason) return;
        _fault = fault;
        loop.TellNodeChanged();
        options.Log.Notice(fault is null ? "this node takes new pods again" : $"this node takes no new pods, because {fault.Message}");
    }
}
