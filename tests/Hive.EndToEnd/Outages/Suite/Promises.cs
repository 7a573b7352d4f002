using Hive.TestKit.Racks;
using static Hive.TestKit.Racks.Trouble;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>Decides which harm the faults of a round explain. Any other harm breaks a promise of Hive. Pure.</summary>
public sealed class Promises(IReadOnlyList<Fault> suffered, Runtime runtime)
{
    /// <summary>The time to react to the begin or the end of a fault. It is generous, because the test machine may be busy.</summary>
    public static readonly TimeSpan Reaction = TimeSpan.FromSeconds(20);

    /// <summary>The same if programs have to start first.</summary>
    public static readonly TimeSpan Start = TimeSpan.FromSeconds(45);

    /// <summary>The default toleration of pods, less <see cref="Start"/>.</summary>
    private static readonly TimeSpan Toleration = TimeSpan.FromMinutes(5) - Start;

    private static readonly Trouble[] CutOff = [PowerOff, Unplugged, LinkDown, ClockBehind];
    private static readonly Trouble[] NoDrone = [DroneKilled, DroneStopped];
    private static readonly Trouble[] NoEngine = [EngineKilled, EngineFrozen];
    private static readonly Trouble[] NotReady = [.. CutOff, .. NoDrone, .. NoEngine];
    private static readonly Trouble[] NeedStart = [PowerOff, QueenKilled, EngineKilled, DiskFull, .. NoDrone];

    private readonly Fault[] _faults =
        [.. suffered.SelectMany(fault => Equivalents(fault).Select(trouble => fault with { Trouble = trouble }))];

    public bool Allow(Harm harm) => harm.Kind switch
    {
        HarmKind.FailedPage => MayFailPage(harm),
        HarmKind.FailedOrder => MayFailPage(harm) || MayFailOrder(harm),
        HarmKind.OpenPolicy => Has(harm, harm.Machine, FirewallFlushed),
        HarmKind.Restart => Has(harm, harm.Machine, [DiskFull, .. StopPods]),
        HarmKind.FailedJobPod => Has(harm, harm.Machine, StopPods) || MayEvict(harm),
        HarmKind.Replacement => MayEvict(harm),
        HarmKind.Crash => IsQueenOnReadOnlyDisk(harm) || IsRefusedStart(harm),
        _ => false,
    };

    /// <summary>Like <see cref="Allow"/>, but the faults explain failed requests exactly until the cluster was healthy again.</summary>
    public bool AllowUntil(Harm harm, TimeSpan healthy)
    {
        if (harm.Kind is not (HarmKind.FailedPage or HarmKind.FailedOrder)) return Allow(harm);
        Fault[] lasting = [.. suffered.Select(fault => fault with { During = fault.During with { Until = healthy } })];
        return harm.During.From <= healthy && new Promises(lasting, runtime).Allow(harm);
    }

    /// <summary>A part that half works excuses at most what its death does.</summary>
    private static Trouble[] Equivalents(Fault fault)
    {
        Trouble[] At(Parts part, params Trouble[] troubles) => fault.Parts.HasFlag(part) ? troubles : [];
        return fault.Trouble switch
        {
            DiskFull => [.. At(Parts.Queen, QueenKilled), .. At(Parts.Drone, DiskFull)],
            DiskStalled or Paused or PortCut => [.. At(Parts.Queen, QueenKilled), .. At(Parts.Drone, DroneKilled)],
            DiskReadOnly => [.. At(Parts.Queen, QueenKilled, DiskReadOnly), .. At(Parts.Drone, DroneKilled)],
            InboundCut or OutboundCut => [Unplugged],
            QueenStopped => [QueenKilled],
            ShuttingDown => [ShuttingDown, PowerOff],
            _ => [fault.Trouble],
        };
    }

    /// <summary>Docker stops all containers when it starts after a crash.</summary>
    private Trouble[] StopPods => runtime == Runtime.Docker ? [PowerOff, EngineKilled] : [PowerOff];

    private bool IsQueenOnReadOnlyDisk(Harm crash) =>
        Has(crash, crash.Machine, DiskReadOnly) && crash.Detail.StartsWith($"its {Machine.Queen} ", StringComparison.Ordinal);

    /// <summary>A drone that runs must outlive a read-only disk. One that has to start on such a disk says so, and ends with 2.</summary>
    private bool IsRefusedStart(Harm crash)
    {
        Fault[] earlier = [.. suffered.Where(fault => fault.Machine == crash.Machine && fault.During.From <= crash.During.From)];
        IEnumerable<Period> readOnly = earlier.Where(fault => fault.Trouble == DiskReadOnly && fault.Parts.HasFlag(Parts.Drone))
            .Select(WithRecovery).Where(period => period.Overlaps(crash.During));
        IEnumerable<Period> starts = earlier.Where(fault => fault.Trouble is PowerOff or DroneKilled or DroneStopped).Select(WithRecovery);
        return crash.Detail == $"its {Machine.Drone} ended with 2" && readOnly.Any(period => starts.Any(period.Overlaps));
    }

    private bool MayEvict(Harm harm) => Has(harm, harm.Machine, DiskFull, ShuttingDown)
        || Recent(harm, NotReady).Any(fault => fault.Machine == harm.Machine && fault.During.Until - fault.During.From > Toleration);

    private bool MayFailPage(Harm harm) =>
        Has(harm, harm.Machine, [.. CutOff, FirewallFlushed])
        || Recent(harm, CutOff).Any(fault => IsStillUsed(fault, harm))
        || Recent(harm, [DiskFull, .. StopPods]).Any(fault => fault.Trouble == EngineKilled || IsUninformed(harm))
        || IsUninformed(harm) && Recent(harm, NotReady).Any(fault => fault.Machine != harm.Machine);

    /// <summary>Each drone answers DNS for its own pods.</summary>
    private bool MayFailOrder(Harm harm) =>
        Has(harm, Application.DatabaseMachine, [.. CutOff, .. NoEngine, DroneKilled, DiskFull])
        || _faults.Any(fault => fault.Trouble == PausedWithAll && fault.During.Overlaps(harm.During))
        || Recent(harm, FirewallFlushed, DroneStopped).Any()
        || Recent(harm, DroneKilled).Any(fault => IsStillUsed(fault, harm));

    /// <summary>True while the pods of a silent machine may still get requests.</summary>
    private bool IsStillUsed(Fault fault, Harm harm) =>
        harm.During.Overlaps(fault.During with { Until = fault.During.From + Reaction }) || IsUninformed(harm);

    /// <summary>True if the machine that got the request may not know of changes in the cluster.</summary>
    private bool IsUninformed(Harm harm) => Has(harm, harm.Machine, NoDrone)
        || Recent(harm, [.. CutOff, QueenKilled, DiskFull]).DistinctBy(fault => fault.Machine).Count() > Rack.Size / 2;

    private bool Has(Harm harm, int machine, params Trouble[] troubles) => Recent(harm, troubles).Any(fault => fault.Machine == machine);

    private IEnumerable<Fault> Recent(Harm harm, params Trouble[] troubles) =>
        _faults.Where(fault => troubles.Contains(fault.Trouble) && Effect(fault).Overlaps(harm.During));

    /// <summary>A fault has effects until the machine's drone and engine have had time to repair them.</summary>
    private Period Effect(Fault fault)
    {
        Period effect = WithRecovery(fault);
        if (fault.Trouble is not (PowerOff or LinkDown or FirewallFlushed or EngineKilled)) return effect;
        Trouble[] delays = fault.Trouble is PowerOff or EngineKilled ? [.. NoDrone, .. NoEngine, DiskFull] : NoDrone;
        foreach (Fault delay in _faults.Where(other => other.Machine == fault.Machine && delays.Contains(other.Trouble))
            .OrderBy(other => other.During.From))
        {
            Period later = WithRecovery(delay);
            if (later.Overlaps(effect) && later.Until > effect.Until) effect = effect with { Until = later.Until };
        }
        return effect;
    }

    private static Period WithRecovery(Fault fault) =>
        fault.During with { Until = fault.During.Until + (NeedStart.Contains(fault.Trouble) ? Start : Reaction) };
}
