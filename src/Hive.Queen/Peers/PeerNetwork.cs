using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using Hive.Histories;
using Hive.Journal;
using Hive.Primitives;
using Hive.Queen.Core;
using Hive.Queen.Shell;
using Hive.Queen.Storage;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Peers;

/// <summary>
/// All connections of one member: its listening port, and two links to each other member, so that
/// heartbeats never wait behind entries.
/// </summary>
internal sealed class PeerNetwork : IPeerEvents, IAsyncDisposable
{
    private sealed record Peer(string Address, PeerLink Urgent, PeerLink Bulk)
    {
        public void Flush()
        {
            Bulk.Flush();
            Urgent.Flush();
        }
    }

    private readonly QueenOptions _options;
    private readonly PeerTraffic _traffic;
    private readonly SnapshotFiles _snapshots;
    private readonly Func<InstallSnapshot, SnapshotInfo?> _fileOf;
    private readonly Action<QueenInput> _report;
    private readonly Action<QueenInput> _arrived;
    private readonly Action<LoopRunner> _turn;
    private readonly PeerTransport _transport;
    private readonly PeerListener? _listener;
    private readonly PeerTable<Peer> _peers;
    private readonly TemporaryLinks<Peer> _temporary;
    private readonly ConcurrentDictionary<LogPosition, ReceivedSnapshot> _received = new();
    private readonly ConcurrentDictionary<MemberId, bool> _leaving = new();
    private readonly ConcurrentBag<Task> _closing = [];
    private readonly CancellationTokenSource _stopping = new();
    private volatile bool _stopped;

    private readonly ConcurrentDictionary<ulong, TaskCompletionSource<(QueenCode, MembershipOutcome)>> _calls = new();
    private ulong _lastCall;
    private string? _ownAddress;

    /// <summary>
    /// Executes membership changes that followers send to this leader. Must be set before the first
    /// connection is accepted.
    /// </summary>
    public Func<MembershipChange, CancellationToken, ValueTask<(QueenCode Code, MembershipOutcome Outcome)>> Serve { get; set; } =
        (_, _) => ValueTask.FromResult((QueenCode.Ok, MembershipOutcome.NotLeader));

    /// <param name="fileOf">Returns the file of a snapshot that consensus wants to send, or null.</param>
    /// <param name="report">Gives the loop an input.</param>
    /// <param name="arrived">Adds an input without running the loop; <paramref name="turn"/> follows.</param>
    /// <param name="turn">Lets the loop process the added inputs.</param>
    public PeerNetwork(
        QueenOptions options, PeerTraffic traffic, SnapshotFiles snapshots, Func<InstallSnapshot, SnapshotInfo?> fileOf,
        Action<QueenInput> report,
        Action<QueenInput> arrived, Action<LoopRunner> turn)
    {
        (_options, _traffic, _snapshots, _fileOf, _report, _arrived, _turn) = (options, traffic, snapshots, fileOf, report, arrived, turn);
        _transport = new PeerTransport(options.Tls, options.Limits);
        _peers = new PeerTable<Peer>(Open, Close);
        _temporary = new TemporaryLinks<Peer>(Open, Close, options.Limits.TemporaryLinkIdle, TimeProvider.System);
        if (options.PeerListen is { } endPoint)
        {
            _listener = new PeerListener(endPoint, _transport, options, traffic, hello => new Receiver(this, hello))
            {
                Epoch = () => Epoch(),
            };
        }
    }

    public IPEndPoint? EndPoint => _listener?.EndPoint;

    private string OwnAddress => (_ownAddress ??= _options.PeerAdvertise ?? _listener?.EndPoint.ToString()) ?? "";

    /// <summary>Connects to exactly these members, at their current addresses.</summary>
    /// <param name="onlyAdds">Also keeps the links to other members.</param>
    public void Update(ImmutableArray<Member> members, bool onlyAdds = false)
    {
        if (_stopped) return;
        foreach (Member member in members)
        {
            if (member.Id != _options.Self && PeerAddressCodec.AddressOf(member) is { } address) _peers.Connect(member.Id, address);
        }
        if (members.IsEmpty || onlyAdds) return;
        foreach (MemberId known in _peers.Members())
        {
            bool stays = members.Any(m => m.Id == known);
            if (!stays && _leaving.TryAdd(known, true)) _closing.Add(FarewellAsync(known));
            else if (stays) _leaving.TryRemove(known, out _);
        }
    }

    /// <summary>
    /// Sends queued messages, as far as the connections accept them without blocking. Thread-safe.
    /// </summary>
    public void Flush()
    {
        foreach (Peer peer in _peers.All) peer.Flush();
        foreach (Peer peer in _temporary.All) peer.Flush();
        _temporary.CloseIdle();
    }

    /// <summary>
    /// Queues a message for its member. Drops it if there is no link or the queue is full.
    /// <see cref="Flush"/> sends it.
    /// </summary>
    public void Send(RaftMessage message)
    {
        if (FindLinks(message) is not { } peer)
        {
            if (message is InstallSnapshot) SnapshotSent(message.To, delivered: false);
            return;
        }
        switch (message)
        {
            case InstallSnapshot snapshot:
                if (!peer.Bulk.TryPut(new PeerItem(null, snapshot, PeerFrameKind.SnapshotBegin, default, 0)))
                {
                    SnapshotSent(message.To, delivered: false);
                }
                break;
            case AppendRequest append:
                long bytes = 64;
                foreach (Entry entry in append.Entries) bytes += entry.ChargedBytes;
                PutBulk(peer, message, bytes);
                break;
            case Heartbeat { Round: Heartbeat.NoRound }:
                // On the connection of the entries, so that one thread of the follower handles both.
                PutBulk(peer, message, 64);
                break;
            case CopyResponse copies:
                long copied = 64;
                foreach (Entry entry in copies.Entries) copied += entry.ChargedBytes;
                PutBulk(peer, message, copied);
                break;
            case ProposeRequest propose:
                PutBulk(peer, message, 64 + propose.Payload.Length);
                break;
            default:
                peer.Urgent.TryPut(new PeerItem(message, null, PeerFrameKind.Message, default, 64));
                break;
        }
    }

    /// <summary>Sends a membership change to the leader and waits for the answer.</summary>
    public async ValueTask<(QueenCode Code, MembershipOutcome Outcome)> CallAsync(
        MemberId leader, MembershipChange change, CancellationToken cancellation)
    {
        ulong number = Interlocked.Increment(ref _lastCall);
        var answer = new TaskCompletionSource<(QueenCode, MembershipOutcome)>(TaskCreationOptions.RunContinuationsAsynchronously);
        _calls[number] = answer;
        try
        {
            if (!PutCall(leader, PeerFrameKind.Request, MembershipCall.EncodeRequest(number, change)))
            {
                return (QueenCode.NoLeader, MembershipOutcome.NotLeader);
            }
            return await answer.Task.WaitAsync(_options.Limits.RequestTimeout, cancellation);
        }
        catch (TimeoutException)
        {
            return (QueenCode.TimedOut, MembershipOutcome.Ok);
        }
        finally
        {
            _calls.TryRemove(number, out _);
        }
    }

    /// <summary>
    /// Receives digests of other members. Must be set before the first connection is accepted.
    /// </summary>
    public Action<MemberId, StateDigest> TakeDigest { get; set; } = (_, _) => { };

    /// <inheritdoc cref="RaftNode.Epoch"/>
    public Func<ClusterEpoch> Epoch { get; set; } = () => default;

    /// <summary>Sends the digest of this member's state to one member, or to all if <paramref name="to"/> is none.</summary>
    public void SendDigest(MemberId to, StateDigest digest)
    {
        byte[] content = new byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(content, digest.Index.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(content.AsSpan(8), digest.Value);
        foreach (MemberId peer in to.IsNone ? _peers.Members() : [to]) PutCall(peer, PeerFrameKind.Digest, content);
    }

    private bool PutCall(MemberId to, PeerFrameKind kind, byte[] content)
    {
        if (_peers.Find(to) is not { } peer || !peer.Urgent.TryPut(new PeerItem(null, null, kind, content, content.Length))) return false;
        peer.Urgent.Flush();
        return true;
    }

    /// <summary>Executes a follower's request. The follower has its own time-out.</summary>
    private async Task ServeAsync(MemberId from, byte[] payload)
    {
        if (!MembershipCall.TryDecodeRequest(payload, out ulong number, out MembershipChange change)) return;
        try
        {
            // The stop of this member waits for this task, and its loop gives no answer any more.
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            timeout.CancelAfter(_options.Limits.RequestTimeout);
            var (code, outcome) = await Serve(change, timeout.Token);
            PutCall(from, PeerFrameKind.Response, MembershipCall.EncodeResponse(number, code, outcome));
        }
        catch (OperationCanceledException)
        {
            PutCall(from, PeerFrameKind.Response, MembershipCall.EncodeResponse(number, QueenCode.TimedOut, MembershipOutcome.Ok));
        }
    }

    /// <summary>Returns the file of a snapshot that consensus has accepted.</summary>
    public ReceivedSnapshot TakeReceived(SnapshotMetadata snapshot)
    {
        bool found = _received.TryRemove(new LogPosition(snapshot.Index, snapshot.Term), out ReceivedSnapshot? received);
        Invariant.Check(found, $"snapshot {snapshot.Index} was accepted but did not arrive");
        foreach (LogPosition older in _received.Keys)
        {
            if (older.Index < snapshot.Index && _received.TryRemove(older, out ReceivedSnapshot? stale)) stale.Dispose();
        }
        return received!;
    }

    public void PeerLost(MemberId peer) => _report(new QueenInput.PeerLost(peer));

    public void Superseded(string address, ClusterEpoch epoch) => _report(new QueenInput.Superseded(address, epoch));

    public void SnapshotSent(MemberId peer, bool delivered) => _report(new QueenInput.SnapshotSent(peer, delivered));

    public async ValueTask<bool> StreamSnapshotAsync(
        InstallSnapshot order, Func<PeerFrameKind, ReadOnlyMemory<byte>, ValueTask> write, CancellationToken cancellation)
    {
        if (_fileOf(order) is not { } file) return false;
        using SnapshotReader? reader = _snapshots.Open(file.Path);
        if (reader is null) return false;
        _options.Log(QueenLogLevel.Information,
            $"sending the snapshot at {order.Snapshot.Index} ({reader.FileBytes} bytes) to member {order.To}");
        var head = new ArrayBufferWriter<byte>();
        RaftCodec.Write(order, head);
        await write(PeerFrameKind.SnapshotBegin, head.WrittenMemory);
        while (reader.Next() is { } chunk)
        {
            cancellation.ThrowIfCancellationRequested();
            await write(PeerFrameKind.SnapshotChunk, chunk);
        }
        if (!reader.IsComplete)
        {
            _options.Log(QueenLogLevel.Error, $"{file.Path} is damaged");
            return false;
        }
        await write(PeerFrameKind.SnapshotEnd, default);
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        _stopped = true;
        await _stopping.CancelAsync();
        _peers.CloseAll();
        _temporary.CloseAll();
        if (_listener is not null) await _listener.DisposeAsync();
        await Task.WhenAll(_closing);
        foreach (ReceivedSnapshot received in _received.Values) received.Dispose();
    }

    /// <summary>
    /// Keeps the links to a removed member open for a while, so that it learns of its removal.
    /// </summary>
    private async Task FarewellAsync(MemberId member)
    {
        await Task.Delay(_options.Limits.PeerFarewell, _stopping.Token).ContinueWith(static _ => { }, TaskScheduler.Default);
        if (!_stopped && _leaving.TryRemove(member, out _)) _peers.Close(member);
    }

    private void PutBulk(Peer peer, RaftMessage message, long bytes)
    {
        // An entry message was dropped. The follower would reject all later ones, so consensus should start probing at once.
        if (!peer.Bulk.TryPut(new PeerItem(message, null, PeerFrameKind.Message, default, bytes))) PeerLost(message.To);
    }

    private PeerLink Link(MemberId member, PeerLane lane, string address)
    {
        var hello = new PeerHello(_options.Cluster, _options.Self, member, lane, OwnAddress);
        return new PeerLink(_transport, hello, address, _options, _traffic, this);
    }

    private Peer Open(MemberId member, string address) =>
        new(address, Link(member, PeerLane.Urgent, address), Link(member, PeerLane.Bulk, address));

    private Peer? FindLinks(RaftMessage message)
    {
        Peer? usual = _peers.Find(message.To);
        return message.Destination is { } address && address != usual?.Address ? _temporary.Use(message.To, address) : usual;
    }

    private void Close(Peer peer)
    {
        _closing.Add(peer.Urgent.DisposeAsync().AsTask());
        _closing.Add(peer.Bulk.DisposeAsync().AsTask());
    }

    /// <summary>Handles the data of one incoming connection.</summary>
    private sealed class Receiver : IPeerReceiver
    {
        private readonly PeerNetwork _network;
        private readonly MemberId _from;
        private readonly PeerHello _hello;
        private readonly string? _origin;
        private SnapshotWriter? _writer;
        private InstallSnapshot? _install;

        public Receiver(PeerNetwork network, PeerHello hello)
        {
            (_network, _from, _hello) = (network, hello.From, hello);
            _origin = PeerAddressCodec.OriginOf(hello.Address);
            // A new member learns from this address where to send its answers.
            if (hello.Address.Length > 0) network._peers.ConnectIfUnknown(hello.From, PeerAddressCodec.Normalize(hello.Address));
        }

        public void Receive(PeerFrameKind kind, byte[] payload)
        {
            switch (kind)
            {
                case PeerFrameKind.Message:
                    RaftMessage message = Decode(payload);
                    if (message is InstallSnapshot) throw new PeerProtocolException("a snapshot's message without the snapshot");
                    _network._arrived(new QueenInput.Message(message, _origin));
                    break;
                case PeerFrameKind.SnapshotBegin:
                    Begin(payload);
                    break;
                case PeerFrameKind.SnapshotChunk:
                    if (_install is null) throw new PeerProtocolException("a chunk without a snapshot");
                    if (_writer?.Write(payload) == DiskStatus.NoSpace) GiveUp();
                    break;
                case PeerFrameKind.SnapshotEnd:
                    Finish();
                    break;
                case PeerFrameKind.Request:
                    if (!MembershipCall.TryDecodeRequest(payload, out _, out _))
                    {
                        throw new PeerProtocolException("a request that cannot be read");
                    }
                    _network._closing.Add(_network.ServeAsync(_from, payload));
                    break;
                case PeerFrameKind.Digest:
                    if (payload.Length != 16) throw new PeerProtocolException("a digest that cannot be read");
                    _network.TakeDigest(_from, new StateDigest(
                        new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(payload)),
                        BinaryPrimitives.ReadUInt64LittleEndian(payload.AsSpan(8))));
                    break;
                case PeerFrameKind.Response:
                    if (!MembershipCall.TryDecodeResponse(payload, out ulong number, out QueenCode code, out MembershipOutcome outcome))
                    {
                        throw new PeerProtocolException("a response that cannot be read");
                    }
                    if (_network._calls.TryRemove(number, out var waiting)) waiting.TrySetResult((code, outcome));
                    break;
                default:
                    throw new PeerProtocolException($"an unexpected frame of type {kind}");
            }
        }

        /// <summary>
        /// The thread of a bulk connection may block on the disk, because the data that follows
        /// must wait for the disk anyway.
        /// </summary>
        public void EndOfArrived() => _network._turn(_hello.Lane == PeerLane.Bulk ? LoopRunner.BulkPeer : LoopRunner.UrgentPeer);

        public void Dispose() => _writer?.Dispose();

        private RaftMessage Decode(byte[] payload)
        {
            if (!RaftCodec.TryRead(payload, out RaftMessage? message)) throw new PeerProtocolException("a message that cannot be read");
            if (message!.From != _from)
            {
                throw new PeerProtocolException($"member {_from} sent a message in the name of member {message.From}");
            }
            if (message.To != _network._options.Self) throw new PeerProtocolException($"a message for member {message.To}");
            return message;
        }

        private void Begin(byte[] payload)
        {
            _install = Decode(payload) as InstallSnapshot ?? throw new PeerProtocolException("a snapshot without a header");
            _writer?.Dispose();
            var position = new LogPosition(_install.Snapshot.Index, _install.Snapshot.Term);
            _writer = _network._snapshots.Begin(position, QueenStorage.EncodeHeader(_install.Snapshot));
            if (_writer is null) GiveUp();
        }

        private void GiveUp()
        {
            _network._options.Log(QueenLogLevel.Error, "no space on the disk for the leader's snapshot");
            _writer?.Dispose();
            _writer = null;
        }

        private void Finish()
        {
            if (_install is null) throw new PeerProtocolException("the end of a snapshot that did not start");
            InstallSnapshot install = _install;
            UnpublishedSnapshot? file = _writer?.Complete();
            _writer?.Dispose();
            (_writer, _install) = (null, null);
            if (file is null) return;
            var received = new ReceivedSnapshot(file, install.Snapshot);
            if (!_network._received.TryAdd(new LogPosition(install.Snapshot.Index, install.Snapshot.Term), received)) received.Dispose();
            _network._arrived(new QueenInput.Message(install, _origin));
        }
    }
}
