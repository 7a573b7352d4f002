using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Hive.Platform.Certificates;
using Hive.Raft;

namespace Hive.Queen.Peers;

/// <summary>
/// Tells a new member who it is. The cluster calls a member as soon as it has been added, and each
/// greeting names the cluster and the id of the called member.
/// </summary>
/// <remarks>
/// Only a leader's call counts. A member that replays an old log also calls former members, whose
/// address the new one may have.
/// </remarks>
public static class PeerInvitation
{
    /// <summary>Listens until a leader calls, and closes the port again. The leader then tries once more by itself.</summary>
    /// <param name="refused">Receives the reason for each connection that is no call of a member.</param>
    /// <exception cref="SocketException">The port cannot be opened.</exception>
    public static async Task<(ClusterId Cluster, MemberId Self)> WaitAsync(
        IPEndPoint listen, IPeerTls? tls, Action<string> refused, CancellationToken cancellation)
    {
        var limits = new QueenLimits();
        var transport = new PeerTransport(tls, limits);
        using var socket = new Socket(listen.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(listen);
        socket.Listen();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<Socket> next = socket.AcceptAsync(ended.Token).AsTask();
        List<Task<Call>> calls = [];
        try
        {
            while (true)
            {
                Task done = await Task.WhenAny([next, .. calls]);
                if (done is Task<Call> ofCall)
                {
                    calls.Remove(ofCall);
                    Call call = await ofCall;
                    if (call.OfLeader is { } hello) return (hello.Cluster, hello.To);
                    if (call.Problem is { } problem) refused(problem);
                    continue;
                }
                Socket accepted = await next;
                if (calls.Count < limits.PeerConnections) calls.Add(HearAsync(accepted, transport, limits, ended.Token));
                else accepted.Dispose();
                next = socket.AcceptAsync(ended.Token).AsTask();
            }
        }
        finally
        {
            await ended.CancelAsync();
            await Task.WhenAll(calls);
            if (next.IsCompletedSuccessfully) (await next).Dispose();
        }
    }

    /// <summary>Reads one connection for a limited time. It gets its own thread, because the calls of a peer's stream block.</summary>
    private static async Task<Call> HearAsync(Socket accepted, PeerTransport transport, QueenLimits limits, CancellationToken cancellation)
    {
        using Socket owned = accepted;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(limits.PeerHandshake);
        // Closing the socket ends a call that blocks on it.
        await using CancellationTokenRegistration late = timeout.Token.Register(owned.Dispose);
        return await Task.Factory.StartNew(
            () => Hear(owned, transport, limits), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private static Call Hear(Socket accepted, PeerTransport transport, QueenLimits limits)
    {
        PeerHello? hello = null;
        try
        {
            using Stream stream = transport.Accept(accepted);
            var input = new PeerInput(stream);
            hello = PeerListener.ReadHello(input);
            if (hello is not { To.IsNone: false }) return default;
            var welcome = new ArrayBufferWriter<byte>();
            PeerFrame.Write(welcome, PeerFrameKind.Welcome, default);
            stream.Write(welcome.WrittenSpan);
            return new Call(AwaitLeader(input, limits) ? hello : null, Problem: null);
        }
        catch (Exception error) when (error is PeerProtocolException or IOException or SocketException or AuthenticationException
            or ObjectDisposedException)
        {
            // A member that does not lead stays silent until its time is over.
            return new Call(OfLeader: null, Problem: hello is null ? error.Message : null);
        }
    }

    /// <summary>Returns true at the first message that only a leader sends, and false if the connection ends before.</summary>
    private static bool AwaitLeader(PeerInput input, QueenLimits limits)
    {
        do
        {
            while (input.TryTake(limits.PeerFrameBytes, out PeerFrameKind kind, out byte[] payload))
            {
                if (kind != PeerFrameKind.Message || !RaftCodec.TryRead(payload, out RaftMessage? message)) continue;
                if (message is Heartbeat or AppendRequest) return true;
            }
        }
        while (input.Receive());
        return false;
    }

    /// <param name="OfLeader">The greeting, if the caller leads.</param>
    /// <param name="Problem">Set if the caller is no member.</param>
    private readonly record struct Call(PeerHello? OfLeader, string? Problem);
}
