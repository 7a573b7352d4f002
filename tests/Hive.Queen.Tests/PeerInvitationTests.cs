using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Hive.Queen.Peers;
using Hive.Raft;
using Hive.TestKit;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class PeerInvitationTests
{
    private static readonly ClusterId Cluster = new(7);
    private static readonly MemberId Follower = new(1), Leader = new(2), FormerId = new(3), NewId = new(4);

    /// <summary>A member that replays a snapshot from before a recovery calls the former member of an address.</summary>
    [Fact]
    public async Task New_member_takes_its_id_from_the_leader_although_a_follower_calls_first()
    {
        var address = new IPEndPoint(IPAddress.Loopback, FreePorts.Take(1)[0]);
        using var limit = new CancellationTokenSource(Poll.Limit);
        var invitation = PeerInvitation.WaitAsync(address, tls: null, Assert.Fail, limit.Token);

        using Socket follower = await CallAsync(address, new PreVoteRequest(Follower, FormerId, new Term(1), default, default));
        await follower.ReceiveAsync(new byte[1], limit.Token);
        using Socket leader = await CallAsync(address, new Heartbeat(Leader, NewId, new Term(2), default, Round: 1));

        Assert.Equal((Cluster, NewId), await invitation);
    }

    private static async Task<Socket> CallAsync(IPEndPoint address, RaftMessage message)
    {
        ArrayBufferWriter<byte> payload = new(), frames = new();
        RaftCodec.Write(message, payload);
        PeerFrame.Write(frames, PeerFrameKind.Hello, new PeerHello(Cluster, message.From, message.To, PeerLane.Urgent, "").Encode());
        PeerFrame.Write(frames, PeerFrameKind.Message, payload.WrittenSpan);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address);
        await socket.SendAsync(frames.WrittenMemory);
        return socket;
    }
}
