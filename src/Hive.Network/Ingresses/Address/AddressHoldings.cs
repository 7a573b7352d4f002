using System.Net;
using Hive.Network.Segment;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>What a node knows at the start of a round.</summary>
/// <param name="Addresses">The leader's decisions about the addresses that this node can hold.</param>
/// <param name="IsFit">True if this node's proxy serves.</param>
/// <param name="HasLetGo">True if the drone stops, and has waited in vain for the leader to move its addresses.</param>
internal sealed record HolderFacts(IReadOnlyList<MovingAddress> Addresses, bool IsFit, bool HasSession, bool HasLetGo);

/// <summary>What this node knows about one address.</summary>
internal sealed class AddressHolding(IPAddress address, MovingAddress state, HolderRule rule)
{
    public IPAddress Address => address;

    public HolderRule Rule => rule;

    public MovingAddress State { get; set; } = state;

    /// <summary>This node's place among the holders. Negative if it has none, or does not serve.</summary>
    public int Place { get; set; }

    /// <summary>Null if the last round had no probe.</summary>
    public ArpAnswers? Answers { get; set; }

    public bool IsFormer { get; set; }

    /// <summary>True if this node has taken or dropped the address in the last round.</summary>
    public bool HasChanged { get; set; }

    /// <summary>True if the callers that are connected to this node must be led to the next holder.</summary>
    public bool MustShed { get; set; }
}

/// <summary>
/// Decides in rounds which addresses of the proxy this node answers for. Each round has a <see cref="Begin"/>,
/// the questions on the network, and a <see cref="Finish"/>. Pure.
/// </summary>
/// <param name="kernelHas">Is asked once for each address, because the drone's last process may have held it.</param>
/// <param name="hardwareOf">Returns the hardware addresses of a node.</param>
internal sealed class AddressHoldings(string self, Func<IPAddress, bool> kernelHas, Func<string, string[]> hardwareOf)
{
    private HolderFacts _facts = new([], IsFit: false, HasSession: false, HasLetGo: false);

    public NetworkMutant Mutant { get; init; }

    public IReadOnlyList<AddressHolding> All { get; private set; } = [];

    /// <summary>True while an orderly stop would leave an address without a holder, although another node stands by.</summary>
    public bool IsNeeded => All.Any(one => one.State.Holders.Count > 1 && LacksSuccessor(one));

    /// <summary>Returns the questions that this node must ask the network.</summary>
    public ArpQuestion[] Begin(HolderFacts facts)
    {
        _facts = facts;
        All = [.. facts.Addresses.Select(Follow)];
        return [.. All.Select(QuestionOf).OfType<ArpQuestion>()];
    }

    public void Finish(IReadOnlyDictionary<IPAddress, ArpAnswers> answers)
    {
        foreach (AddressHolding holding in All)
        {
            (bool held, bool wasFormer) = (holding.Rule.Holds, holding.IsFormer);
            holding.Answers = answers.GetValueOrDefault(holding.Address);
            holding.Rule.Step(holding.Place, _facts.HasSession, holding.Answers);
            holding.HasChanged = holding.Rule.Holds != held;

            // A drone that has restarted never held the address, but accepts the callers that have waited for it.
            holding.IsFormer = holding.State.FormerHolder == self;
            holding.MustShed = (held && !holding.Rule.Holds) || (holding.IsFormer && !wasFormer);
        }
    }

    private bool LacksSuccessor(AddressHolding holding) =>
        holding.Rule.Holds || (_facts.HasLetGo && holding.Answers is { IsSilence: true });

    private AddressHolding Follow(MovingAddress state)
    {
        var address = IPAddress.Parse(state.Address);
        AddressHolding holding = All.FirstOrDefault(one => one.Address.Equals(address))
            ?? new(address, state, new HolderRule(self, kernelHas(address)) { Mutant = Mutant });
        bool letsGo = _facts.HasLetGo && state.Holders.Count > 1;
        holding.State = state;
        holding.Place = _facts.IsFit && !letsGo ? PlaceIn(state.Holders, holding.Rule.Holds) : -1;
        return holding;
    }

    /// <summary>A holder that the leader has struck off the list stands last, until its successor answers.</summary>
    private int PlaceIn(IReadOnlyList<string> holders, bool holds)
    {
        int place = holders.ToList().IndexOf(self);
        return place < 0 && holds && holders.Count > 0 ? holders.Count : place;
    }

    /// <summary>A node that stands by asks only the present holder, so that it does not disturb the whole network each second.</summary>
    private ArpQuestion? QuestionOf(AddressHolding holding)
    {
        if (!_facts.HasLetGo && !holding.Rule.NeedsProbe(holding.Place, _facts.HasSession)) return null;
        if (holding is { Place: 0, Rule.IsConfirmed: false }) return new(holding.Address, ArpQuestion.BeforeTaking);

        bool knowsHolder = !holding.Rule.Holds && holding.Answers is { Members.Count: 1, Strangers.Count: 0 };
        string[] hardware = knowsHolder ? hardwareOf(holding.Answers!.Members[0]) : [];
        return new(holding.Address, To: hardware.Length == 1 ? hardware[0] : null);
    }
}
