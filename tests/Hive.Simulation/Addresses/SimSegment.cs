using Hive.Network.Segment;
using Hive.Simulation.World;

namespace Hive.Simulation.Addresses;

/// <summary>The network on which the machines ask for the address.</summary>
internal sealed class SimSegment(Timeline timeline, SimRandom random)
{
    public const string Address = "192.0.2.200";
    private const string Stranger = "stranger";

    /// <summary>RFC 5227 relies on one answer to three questions. Only a drone that has just had an answer may lose more.</summary>
    private const int MostLostInRow = ArpQuestion.BeforeTaking - 1;

    private static readonly TimeSpan LongestBurst = TimeSpan.FromSeconds(5);

    private readonly Dictionary<(SimHolder Asker, string Answerer), (int LostInRow, TimeSpan HeardAt)> _ways = [];

    public List<SimHolder> Machines { get; } = [];

    public bool HasStranger { get; set; }

    public int LostPerMille { get; set; }

    /// <summary>The machines that answer for the address.</summary>
    public SimHolder[] Answering => [.. Machines.Where(machine => machine.IsLinked && machine.HasAddress)];

    public ArpAnswers Ask(SimHolder asker, ArpQuestion question)
    {
        bool IsHeard(string answerer)
        {
            if ((question.To ?? answerer) != answerer) return false;
            bool hasArrived = false;
            for (int repeat = 0; repeat < question.Repeats; repeat++) hasArrived |= Arrives(asker, answerer);
            return hasArrived;
        }

        if (!asker.IsLinked) return ArpAnswers.Silence;
        string[] members = [.. Answering.Where(machine => machine != asker).Select(machine => machine.Name).Where(IsHeard)];
        return new ArpAnswers(members, HasStranger && IsHeard(Stranger) ? [Stranger] : []);
    }

    private bool Arrives(SimHolder asker, string answerer)
    {
        (int lostInRow, TimeSpan heardAt) = _ways.GetValueOrDefault((asker, answerer));
        bool hasJustHeard = heardAt > asker.StartedAt && timeline.Now < heardAt + LongestBurst;
        bool isLost = (lostInRow < MostLostInRow || hasJustHeard) && random.PerMille(LostPerMille);
        _ways[(asker, answerer)] = isLost ? (lostInRow + 1, heardAt) : (0, timeline.Now);
        return !isLost;
    }
}
