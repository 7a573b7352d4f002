using Hive.Control.Controllers;
using Hive.Objects;
using Hive.Simulation.World;

namespace Hive.Simulation.Addresses;

/// <summary>The queens as one leader. It hears the drones, runs production's <see cref="AddressHolders"/>, and tells the result.</summary>
internal sealed class SimAddressLeader(Timeline timeline, SimRandom random, SimSegment segment, AddressesPlan plan)
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<SimHolder, (TimeSpan At, NodeProxy Proxy)> _heard = [];
    private readonly Dictionary<SimHolder, TimeSpan> _lastDelivery = [];
    private MovingAddress _decision = new(SimSegment.Address, [], "");

    public bool IsUp { get; set; } = true;

    /// <summary>How late a decision may reach a drone.</summary>
    public TimeSpan LongestLag { get; set; } = Round;

    public void Run()
    {
        timeline.After(Round, Run);
        if (!IsUp) return;
        SimHolder[] connected = [.. segment.Machines.Where(machine => machine is { IsAwake: true, IsLinked: true, ReachesQueens: true })];
        foreach (SimHolder machine in connected)
        {
            _heard[machine] = (timeline.Now, new NodeProxy(80, 443, SimSegment.Address) { IsStopping = machine.IsStopping });
            machine.SessionEnds = timeline.Now + plan.NodeTimeout;
        }
        _decision = AddressHolders.Next(_decision, [.. _heard.Keys.Where(machine => machine.Serves).Select(Describe)]);
        foreach (SimHolder machine in connected) Tell(machine, _decision);
    }

    private ServingNode Describe(SimHolder machine)
    {
        (TimeSpan at, NodeProxy proxy) = _heard[machine];
        bool isReady = timeline.Now < at + plan.NodeTimeout;
        return new(machine.Name, proxy, null, null, isReady, machine.IsCordoned || proxy.IsStopping, IsExcluded: false, MayRun: isReady);
    }

    /// <summary>A watch keeps the order of the decisions.</summary>
    private void Tell(SimHolder machine, MovingAddress decision)
    {
        TimeSpan drawn = timeline.Now + random.Between(TimeSpan.Zero, LongestLag);
        TimeSpan arrival = _lastDelivery[machine] = new[] { drawn, _lastDelivery.GetValueOrDefault(machine) }.Max();
        timeline.After(arrival - timeline.Now, () => machine.Known = machine.Runs ? decision : machine.Known);
    }
}
