using System.Net;
using Hive.Objects;

namespace Hive.Network.Segment;

/// <summary>The other machines that have answered for an address in one round.</summary>
/// <param name="Members">The names of nodes. A node that cannot be named has its hardware address here.</param>
/// <param name="Strangers">The hardware addresses of machines outside the cluster.</param>
internal sealed record ArpAnswers(IReadOnlyList<string> Members, IReadOnlyList<string> Strangers)
{
    public static ArpAnswers Silence { get; } = new([], []);

    public bool IsSilence => Members.Count + Strangers.Count == 0;

    /// <summary>Sorts hardware addresses by their machines. Pure.</summary>
    public static ArpAnswers Of(IEnumerable<string> hardware, IEnumerable<Node> nodes)
    {
        // A drone of an earlier release may hold the address, and does not tell its hardware.
        bool areAllKnown = !nodes.Any(IsEarlierHolder);
        List<string> members = [], strangers = [];
        foreach (string answerer in hardware.Distinct().Order(StringComparer.Ordinal))
        {
            string? node = nodes.FirstOrDefault(one => NodeHardware.Of(one).Contains(answerer))?.Name;
            if (node is not null || !areAllKnown) members.Add(node ?? answerer);
            else strangers.Add(answerer);
        }
        return new([.. members.Distinct()], strangers);
    }

    /// <summary>The outline of a node has no version, but each later drone writes the annotation.</summary>
    private static bool IsEarlierHolder(Node node) => !NodeHardware.IsToldBy(node)
        && NodeReadiness.IsReady(node);
}

/// <param name="Repeats">How often the question is sent, because a packet may be lost.</param>
/// <param name="To">The hardware address that is asked. Null asks all machines.</param>
internal readonly record struct ArpQuestion(IPAddress Address, int Repeats = 1, string? To = null)
{
    /// <summary>RFC 5227 asks three times before a machine takes an address.</summary>
    public const int BeforeTaking = 3;
}
