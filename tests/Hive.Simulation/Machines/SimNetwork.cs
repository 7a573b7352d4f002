using System.Buffers;
using Hive.Queen.Core;
using Hive.Raft;
using Hive.Simulation.World;

namespace Hive.Simulation.Machines;

/// <summary>The behaviour of the network while faults are enabled.</summary>
/// <param name="StragglersPerMille">This many messages in a thousand are late by up to two seconds,
/// so that they arrive after elections and restarts.</param>
/// <param name="Late">Of these types of message, <paramref name="LatePerMille"/> in a thousand are
/// late, by up to <paramref name="LateBy"/>.</param>
internal sealed record NetworkFaults(
    TimeSpan Shortest, TimeSpan Longest, int LossPerMille, int DuplicatesPerMille, bool Reorders, int StragglersPerMille = 0,
    Type[]? Late = null, TimeSpan LateBy = default,
    int LatePerMille = 0);

/// <summary>
/// The connections between members. A forwarded proposal arrives at most once, as with one TCP
/// connection. Consensus must tolerate everything else: loss, duplication, reordering, and breaks
/// in one or both directions.
/// </summary>
internal sealed class SimNetwork(
    Timeline timeline, Trace trace, SimRandom random, Func<MemberId, SimMember?> find, Func<MemberId, string?, SimMember?> findAt)
{
    private static readonly TimeSpan Straggling = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(MemberId From, MemberId To), TimeSpan> _lastArrival = [];
    private readonly HashSet<(MemberId From, MemberId To)> _cut = [];
    private readonly Dictionary<(MemberId From, MemberId To), TimeSpan> _stalled = [];
    private readonly ArrayBufferWriter<byte> _wire = new();

    /// <summary>If true, all messages are encoded and decoded.</summary>
    public bool Encodes { get; init; }

    public Mutant Mutant { get; init; }

    public NetworkFaults Faults { get; set; } = Healthy;

    public static NetworkFaults Healthy { get; } = new(TimeSpan.FromMicroseconds(100), TimeSpan.FromMicroseconds(600), 0, 0, false);

    /// <summary>Entries and snapshots do not reach this member, while small messages do.</summary>
    public MemberId Starved { get; set; }

    /// <summary>Half of this time is added to the way of each message.</summary>
    public TimeSpan RoundTrip { get; set; }

    public long Sent { get; private set; }

    public void Cut(MemberId from, MemberId to) => _cut.Add((from, to));

    /// <summary>Breaks the connections between two members. Both notice it at once.</summary>
    public void Break(MemberId one, MemberId other)
    {
        find(one)?.Put(new QueenInput.PeerLost(other));
        find(other)?.Put(new QueenInput.PeerLost(one));
    }

    /// <summary>The connection holds back all messages until then.</summary>
    public void Stall(MemberId from, MemberId to, TimeSpan until) => _stalled[(from, to)] = until;

    /// <summary>Repairs all broken connections. Stalled ones stay stalled until their time.</summary>
    public void Heal() => _cut.Clear();

    public void Send(SimMember from, RaftMessage message)
    {
        var route = new Route(from, from.Address.Claimed, from.Address.DestinationOf(message));
        Sent++;
        if (message.To == Starved && message is AppendRequest) return;
        if (message is InstallSnapshot install)
        {
            SendSnapshot(route, install);
            return;
        }
        trace.Event(message.GetType().Name, message.To.Value, message.From.Value, message.Term.Value);
        if (trace.Prints) trace.Note(message.To.Value, message.ToString());
        if (_cut.Contains((message.From, message.To)) || random.PerMille(Faults.LossPerMille))
        {
            trace.Event("lost", message.To.Value, message.From.Value, message.Term.Value);
            if (random.OneIn(4)) from.Put(new QueenInput.PeerLost(message.To));
            return;
        }
        if (Encodes) message = ThroughCodec(message);
        bool twice = message is not ProposeRequest || Mutant == Mutant.ProposalDeliveredTwice;
        if (Faults.Late is { } late && Array.IndexOf(late, message.GetType()) >= 0 && random.PerMille(Faults.LatePerMille))
        {
            DeliverLate(route, message);
            if (!twice || random.OneIn(2)) return;
        }
        Deliver(route, message);
        if (twice && random.PerMille(Faults.DuplicatesPerMille)) Deliver(route, message);
    }

    /// <summary>Carries a frame that is no message of consensus. It may be lost.</summary>
    public void Carry(SimMember from, Member to, Action<SimMember> arrive)
    {
        if (_cut.Contains((from.Id, to.Id)) || random.PerMille(Faults.LossPerMille)) return;
        timeline.After(random.Between(Faults.Shortest, Faults.Longest), () =>
        {
            SimMember? receiver = findAt(to.Id, Queen.PeerAddressCodec.AddressOf(to));
            if (receiver?.Address.Segment == from.Address.Segment) receiver.Later(TimeSpan.Zero, () => arrive(receiver));
        });
    }

    /// <summary>
    /// A process died. Most members that were connected to it see that the connection breaks.
    /// </summary>
    public void Dropped(MemberId died, IReadOnlyList<SimMember> members)
    {
        if (random.OneIn(3)) return;
        foreach (var member in members)
        {
            if (member.Id == died) continue;
            timeline.After(random.Between(Faults.Shortest, Faults.Longest), () =>
            {
                if (!_cut.Contains((died, member.Id))) member.Put(new QueenInput.PeerLost(died));
            });
        }
    }

    private void Deliver(Route route, RaftMessage message)
    {
        var link = (message.From, message.To);
        var sent = _stalled.TryGetValue(link, out var until) && until > timeline.Now ? until : timeline.Now;
        var at = sent + (RoundTrip / 2) + random.Between(Faults.Shortest, Faults.Longest);
        if (random.PerMille(Faults.StragglersPerMille)) at += random.Between(TimeSpan.Zero, Straggling);
        if (!Faults.Reorders)
        {
            if (_lastArrival.TryGetValue(link, out var last) && last > at) at = last;
            _lastArrival[link] = at;
        }
        timeline.After(at - timeline.Now, () =>
        {
            if (_cut.Contains((message.From, message.To))) return;
            ReceiverOf(route, message)?.Receive(message, route.Origin);
        });
    }

    /// <summary>The message has already passed all partitions, and arrives after its delay.</summary>
    private void DeliverLate(Route route, RaftMessage message) =>
        timeline.After(random.Between(Faults.Shortest, Faults.LateBy), () => ReceiverOf(route, message)?.Receive(message, route.Origin));

    /// <summary>
    /// The file is sent together with the message. Either both arrive or none, and the sender is
    /// told.
    /// </summary>
    private void SendSnapshot(Route route, InstallSnapshot install)
    {
        var chunks = route.From.ReadSnapshot(install);
        timeline.After(random.Between(Faults.Longest, Faults.Longest * 20), () =>
        {
            var to = ReceiverOf(route, install);
            bool arrives = chunks is not null && !_cut.Contains((install.From, install.To)) && !random.PerMille(Faults.LossPerMille * 4)
                && to is { IsUp: true } && install.To != Starved;
            bool delivered = arrives && to!.ReceiveSnapshot(install, chunks!, route.Origin);
            trace.Event("snapshot-sent", install.To.Value, install.Snapshot.Index.Value, delivered ? 1u : 0);
            route.From.Put(new QueenInput.SnapshotSent(install.To, delivered));
        });
    }

    private RaftMessage ThroughCodec(RaftMessage message)
    {
        _wire.ResetWrittenCount();
        RaftCodec.Write(message, _wire);
        byte[] bytes = _wire.WrittenSpan.ToArray();
        Violation.Unless(RaftCodec.TryRead(bytes, out var read), "codec", () => $"{message} cannot be read back");
        return read!;
    }

    private SimMember? ReceiverOf(Route route, RaftMessage message)
    {
        SimMember? receiver = findAt(message.To, route.Destination);
        return receiver?.Address.Segment == route.From.Address.Segment ? receiver : null;
    }

    private readonly record struct Route(SimMember From, string? Origin, string? Destination);
}
