using System.Collections.Concurrent;
using System.Net.Sockets;
using Hive.Platform;

namespace Hive.Network.Sockets;

/// <summary>
/// A thread that waits for sockets, and continues their readers and writers itself. A proxied
/// request then changes no thread, and a flood of requests takes no thread from the drone's pool.
/// The threads start with their first socket, and end with the process.
/// </summary>
internal sealed class SocketLoop
{
    /// <summary>Half of the processors stay for the pods that answer.</summary>
    private static readonly SocketLoop?[] All = new SocketLoop?[Math.Clamp(Environment.ProcessorCount / 2, 1, 16)];

    private static long _lastToken;
    private readonly EventQueue _queue;
    private readonly ConcurrentDictionary<long, LoopStream> _streams = new();

    private SocketLoop(EventQueue queue) => _queue = queue;

    /// <summary>Gives a socket to the next loop in turn. Returns the token for <see cref="Remove"/>.</summary>
    public static long Add(Socket socket, LoopStream stream)
    {
        long token = Interlocked.Increment(ref _lastToken);
        SocketLoop loop;
        lock (All) loop = All[token % All.Length] ??= Start();
        loop._streams[token] = stream;
        try
        {
            loop._queue.Watch(socket.SafeHandle, token);
            return token;
        }
        catch (IOException)
        {
            Remove(token);
            throw;
        }
    }

    public static void Remove(long token) => All[token % All.Length]?._streams.TryRemove(token, out _);

    private static SocketLoop Start()
    {
        var loop = new SocketLoop(new EventQueue());
        new Thread(loop.Run) { IsBackground = true, Name = "ingress" }.UnsafeStart();
        return loop;
    }

    private void Run()
    {
        var events = new ReadinessEvent[256];
        while (true)
        {
            foreach ((long token, Readiness what) in events.AsSpan(0, _queue.Wait(events, Timeout.InfiniteTimeSpan)))
            {
                if (_streams.TryGetValue(token, out LoopStream? stream)) stream.Notify(what);
            }
        }
    }
}
