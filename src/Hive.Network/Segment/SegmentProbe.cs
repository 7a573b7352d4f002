using System.Net;
using System.Net.NetworkInformation;
using Hive.Objects;
using Hive.Platform.Netlink;
using Microsoft.Win32.SafeHandles;

namespace Hive.Network.Segment;

/// <summary>Asks by ARP which other machines have an address. Thread-safe.</summary>
/// <param name="changed">Is called when <see cref="Hardware"/> has changed.</param>
internal sealed class SegmentProbe(IPAddress node, Func<IEnumerable<Node>> nodes, TimeProvider clock, Action changed)
{
    public static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(300);

    /// <summary>The value of <see cref="NodeHardware.Annotation"/>, as it was at the last question.</summary>
    public string Hardware { get; private set; } = new Interfaces().HardwareOf(node);

    /// <summary>
    /// Returns the answers for each address that could be asked for. A holder that is only cut off from
    /// this node by a firewall or a route still answers.
    /// </summary>
    /// <param name="onlyOnSegment">Leaves out addresses outside this machine's networks. A router may answer for all of those.</param>
    /// <exception cref="NetlinkException">A question cannot be sent.</exception>
    public async Task<Dictionary<IPAddress, ArpAnswers>> AskAsync(
        IReadOnlyList<ArpQuestion> questions, bool onlyOnSegment, CancellationToken cancellation)
    {
        if (questions.Count == 0) return [];
        var interfaces = new Interfaces();
        NoteHardware(interfaces.HardwareOf(node));
        using SafeFileHandle socket = ArpAnnouncement.Open();
        HashSet<IPAddress> asked = [];
        foreach (ArpQuestion question in questions)
        {
            foreach (Attachment card in interfaces.Of(question.Address, node).Where(card => card.IsUp))
            {
                if (onlyOnSegment && card.PrefixLength is null) continue;
                Send(socket, card, question);
                asked.Add(question.Address);
            }
        }
        if (asked.Count == 0) return [];
        await Task.Delay(AnswerTimeout, clock, cancellation);

        // This machine answers itself if it has two interfaces on the segment.
        ILookup<IPAddress, string> heard = ArpAnnouncement.ReadSenders(socket)
            .Where(sender => !interfaces.Has(sender.Hardware))
            .ToLookup(sender => sender.Address, sender => Interfaces.TextOf(sender.Hardware));
        return asked.ToDictionary(address => address, address => ArpAnswers.Of(heard[address], nodes()));
    }

    private static void Send(SafeFileHandle socket, Attachment card, ArpQuestion question)
    {
        PhysicalAddress? to = PhysicalAddress.TryParse(question.To, out PhysicalAddress? parsed) ? parsed : null;
        for (int i = 0; i < question.Repeats; i++) ArpAnnouncement.Probe(socket, card.Link, card.Hardware, question.Address, to);
    }

    private void NoteHardware(string hardware)
    {
        if (hardware == Hardware) return;
        Hardware = hardware;
        changed();
    }
}
