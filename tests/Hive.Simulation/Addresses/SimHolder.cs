using System.Net;
using Hive.Network;
using Hive.Network.Ingresses;
using Hive.Network.Keepers;
using Hive.Network.Segment;
using Hive.Objects;
using Hive.Simulation.World;

namespace Hive.Simulation.Addresses;

/// <summary>
/// A machine whose drone runs production's <see cref="AddressHoldings"/>. It replaces
/// <see cref="AddressKeeper"/> and the kernel.
/// </summary>
internal sealed class SimHolder(int number, Timeline timeline, SimRandom random, SimSegment segment, AddressesPlan plan, Mutant mutant)
{
    private static readonly TimeSpan Jitter = TimeSpan.FromMilliseconds(20), StopPoll = TimeSpan.FromMilliseconds(50);

    /// <summary>Null while no drone runs.</summary>
    private AddressHoldings? _process;
    private TimeSpan _leaseEnds;
    private bool _hasLetGo;

    public string Name { get; } = $"n{number}";

    public bool IsLinked { get; set; } = true;

    /// <summary>True if a question has found no network, so that this machine could not hear a stranger.</summary>
    public bool HasAskedInVain { get; private set; }

    public bool ReachesQueens { get; set; } = true;

    public bool IsCordoned { get; set; }

    /// <summary>False while another program has the proxy's port.</summary>
    public bool Serves { get; set; } = true;

    public TimeSpan FrozenUntil { get; set; }

    public TimeSpan StartedAt { get; private set; }

    public bool IsStopping { get; private set; }

    public bool Runs => _process is not null;

    public bool IsAwake => Runs && timeline.Now >= FrozenUntil;

    public bool HasAddress => timeline.Now < _leaseEnds;

    /// <summary>The leader's decision as this machine has stored it.</summary>
    public MovingAddress? Known { get; set; }

    public TimeSpan SessionEnds { get; set; }

    public TimeSpan Lease => TimeSpan.FromSeconds(Math.Max(AddressKeeper.ShortestLeaseSeconds, plan.NodeTimeout.TotalSeconds));

    public void Start()
    {
        if (Runs) return;
        (IsStopping, _hasLetGo, SessionEnds, StartedAt) = (false, false, TimeSpan.Zero, timeline.Now);
        _process = new AddressHoldings(Name, _ => HasAddress, holder => [holder]) { Mutant = Mutations.Of<NetworkMutant>(mutant) };
        PlanRound(_process);
    }

    public void Kill() => _process = null;

    public void CutPower()
    {
        Kill();
        FlushAddresses();
    }

    public void FlushAddresses() => _leaseEnds = TimeSpan.Zero;

    /// <summary>Follows <see cref="AddressKeeper.HandOverAsync"/>.</summary>
    public void StopInOrder()
    {
        if (_process is not { } process || IsStopping) return;
        IsStopping = true;
        WaitForOthers(process, timeline.Now + AddressKeeper.HandOverPatience, () =>
        {
            _hasLetGo = true;
            WaitForOthers(process, timeline.Now + AddressKeeper.HandOverPatience, Kill);
        });
    }

    private void WaitForOthers(AddressHoldings process, TimeSpan limit, Action next)
    {
        if (process != _process) return;
        if (process.IsNeeded && timeline.Now < limit) timeline.After(StopPoll, () => WaitForOthers(process, limit, next));
        else next();
    }

    private void PlanRound(AddressHoldings process) => Later(process, AddressKeeper.Round, () =>
    {
        var facts = new HolderFacts(Known is null ? [] : [Known], Serves, timeline.Now < SessionEnds, _hasLetGo);
        ArpQuestion[] questions = process.Begin(facts);
        HasAskedInVain |= !IsLinked;
        Dictionary<IPAddress, ArpAnswers> answers = questions.ToDictionary(one => one.Address, one => segment.Ask(this, one));
        Later(process, questions.Length > 0 ? SegmentProbe.AnswerTimeout : TimeSpan.Zero, () =>
        {
            process.Finish(answers);
            _leaseEnds = process.All.Any(one => one.Rule.Holds) ? timeline.Now + Lease : TimeSpan.Zero;
            PlanRound(process);
        });
    });

    /// <summary>Runs a step of one process. A frozen process runs it late, and one that has ended never does.</summary>
    private void Later(AddressHoldings process, TimeSpan delay, Action step) =>
        timeline.After(delay + random.Between(TimeSpan.Zero, Jitter), () =>
        {
            if (process != _process) return;
            if (IsAwake) step();
            else Later(process, FrozenUntil - timeline.Now, step);
        });
}
