using Hive.Simulation.World;

namespace Hive.Simulation.Addresses;

/// <summary>
/// Runs one seed: the machines that may hold one address meet faults, with calm times between them. Then all is
/// repaired, and the holder is stopped in order, twice.
/// </summary>
internal sealed class AddressesRun : IRun
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50);

    /// <summary>Covers a session, a lease, the wait after a stranger, and the steps of the last node that stands by.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(45);

    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly SimRandom _random;
    private readonly Trace _trace;
    private readonly AddressesPlan _plan;
    private readonly SimSegment _segment;
    private readonly SimAddressLeader _leader;
    private readonly Dictionary<(string, string), TimeSpan> _togetherSince = [];
    private string _answering = "";
    private long _faults, _moves, _calms;

    public AddressesRun(RunOptions options)
    {
        (_options, _random) = (options, new SimRandom(options.Seed));
        _trace = new Trace(_timeline, options.Trace);
        _plan = AddressesPlan.Draw(options, _random);
        _segment = new SimSegment(_timeline, _random.Fork()) { HasStranger = _plan.HasStranger };
        _leader = new SimAddressLeader(_timeline, _random.Fork(), _segment, _plan);
        for (int number = 1; number <= _plan.Machines; number++)
        {
            _segment.Machines.Add(new SimHolder(number, _timeline, _random.Fork(), _segment, _plan, options.Mutant));
        }
    }

    public void Go()
    {
        _segment.LostPerMille = _plan.LostPerMille;
        _segment.Machines.ForEach(machine => machine.Start());
        _leader.Run();
        while (_timeline.Now < _plan.Length)
        {
            Inject(_random.Pick(_segment.Machines));
            if (_random.OneIn(6)) CheckCalm();
            else RunFor(_random.Between(Look, TimeSpan.FromSeconds(8)));
        }
        Repair();
        CheckOrderlyStop(hasQueens: true);
        Repair();
        CheckOrderlyStop(hasQueens: false);
    }

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _plan, broken, detail, _trace.Digest, _timeline.Now, _timeline.Steps,
        [("faults", _faults), ("changes of the holders", _moves), ("calm times", _calms)]);

    private void Inject(SimHolder machine)
    {
        (string Name, Action Act)[] events =
        [
            ("starts", machine.Start), ("starts", machine.Start), ("starts", machine.Start),
            ("is killed", machine.Kill), ("loses power", machine.CutPower), ("stops in order", machine.StopInOrder),
            ("loses its addresses", machine.FlushAddresses),
            ("freezes", () => machine.FrozenUntil = _timeline.Now + _random.Between(Look, TimeSpan.FromSeconds(20))),
            ("changes its cordon", () => machine.IsCordoned = !machine.IsCordoned),
            ("changes its link", () => machine.IsLinked = !machine.IsLinked || !_random.OneIn(2)),
            ("changes its way to the queens", () => machine.ReachesQueens = !machine.ReachesQueens),
            ("changes its port", () => machine.Serves = !machine.Serves || !_random.OneIn(2)),
            ("sees the queens change", () => _leader.IsUp = !_leader.IsUp),
            ("sees the watches slow down", () => _leader.LongestLag = _random.Between(Look, TimeSpan.FromSeconds(4))),
            ("sees a stranger go", () => _segment.HasStranger &= !_random.OneIn(3)),
        ];
        (string name, Action act) = _random.Pick(events);
        _trace.Note(0, $"{machine.Name} {name}");
        act();
        _faults++;
    }

    private void Repair()
    {
        (_leader.IsUp, _leader.LongestLag, _segment.HasStranger) = (true, Look, false);
        RunFor(2 * Hive.Network.Keepers.AddressKeeper.HandOverPatience + TimeSpan.FromSeconds(1));
        foreach (SimHolder machine in _segment.Machines)
        {
            (machine.IsLinked, machine.ReachesQueens, machine.Serves, machine.IsCordoned) = (true, true, true, false);
            machine.Start();
        }
        CheckCalm();
        _segment.LostPerMille = 0;
    }

    /// <summary>Faults that have begun stay, but no packet is lost. One node must then answer, and stay the same.</summary>
    private void CheckCalm()
    {
        _segment.LostPerMille = 0;
        RunFor(Calm);
        long before = _moves;
        RunFor(TimeSpan.FromSeconds(5));
        Violation.Unless(_moves == before, "holder-stays", () => $"the address still moves; now it is on [{_answering}]");
        Violation.Unless(_segment.Answering.Length <= 1, "one-lasting-holder", () => $"[{_answering}] answer");
        CheckStranger(isTaken: _segment.Answering.Length > 0);

        static bool Serves(SimHolder machine) => machine is { Runs: true, IsLinked: true, Serves: true };
        static bool CanHold(SimHolder machine) => Serves(machine) && machine.Known?.Holders.Contains(machine.Name) == true;
        bool isOwed = !_segment.HasStranger && _segment.Machines.Any(CanHold);
        Violation.Unless(!isOwed || _segment.Answering.Any(Serves), "address-is-answered", () => $"[{_answering}] answer");
        _segment.LostPerMille = _plan.LostPerMille;
        _calms++;
    }

    /// <summary>
    /// With queens, a running drone has the address at each moment. Without them, the next one has it
    /// before the stop ends.
    /// </summary>
    private void CheckOrderlyStop(bool hasQueens)
    {
        _leader.IsUp = hasQueens;
        SimHolder holder = _segment.Answering.Single();
        bool IsServed() => _segment.Answering.Any(machine => machine.Runs);

        _trace.Note(0, $"{holder.Name} stops in order");
        holder.StopInOrder();
        while (holder.Runs)
        {
            RunFor(Look);
            Violation.Unless(IsServed() || (holder.Runs && !hasQueens), "stop-hands-over", () => $"{holder.Name} leaves no holder");
        }
    }

    private void RunFor(TimeSpan length)
    {
        for (TimeSpan end = _timeline.Now + length; _timeline.Now < end;)
        {
            _timeline.RunUntil(_timeline.Now + Look);
            SimHolder[] answering = _segment.Answering;
            NoteMove(answering);
            CheckPairs(answering);
            CheckStranger(isTaken: answering.Any(machine => !machine.HasAskedInVain));
        }
    }

    private void NoteMove(SimHolder[] answering)
    {
        string names = string.Join(' ', answering.Select(machine => machine.Name));
        if (names == _answering) return;
        _answering = names;
        _trace.Event($"holders [{names}]", 0, 0, 0);
        _moves++;
    }

    /// <summary>A killed drone cannot yield, so its lease is the limit. Lost answers and late decisions add a few seconds.</summary>
    private void CheckPairs(SimHolder[] answering)
    {
        (string, string)[] pairs = [.. answering.SelectMany((one, at) => answering.Skip(at + 1), (one, other) => (one.Name, other.Name))];
        foreach ((string, string) ended in _togetherSince.Keys.Except(pairs).ToArray()) _togetherSince.Remove(ended);
        foreach ((string, string) pair in pairs)
        {
            _togetherSince.TryAdd(pair, _timeline.Now);
            TimeSpan together = _timeline.Now - _togetherSince[pair];
            TimeSpan limit = (2 * answering[0].Lease) + TimeSpan.FromSeconds(10);
            Violation.Unless(together < limit, "one-lasting-holder", () => $"{pair}: {together}");
        }
    }

    private void CheckStranger(bool isTaken) =>
        Violation.Unless(!_segment.HasStranger || !isTaken, "stranger-keeps-its-address", () => $"[{_answering}] have taken it");
}
