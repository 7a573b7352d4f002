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
    private const int BusyEvents = 4, LargeBytes = 16 << 10, MostHeld = 32;

    /// <summary>Half of the processors stay for the pods that answer.</summary>
    private static readonly SocketLoop?[] All = new SocketLoop?[Math.Clamp(Environment.ProcessorCount / 2, 1, 16)];

    [ThreadStatic]
    private static SocketLoop? _ofThread;

    private static long _lastToken;
    private readonly EventQueue _queue;
    private readonly ConcurrentDictionary<long, LoopStream> _streams = new();
    private readonly List<LoopStream> _held = [];
    private bool _isBusy;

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

    /// <summary>
    /// True if the kernel may hold a write back, because this thread pushes it before it waits again.
    /// Small packets cost less processor time when they are sent one after the other.
    /// </summary>
    public static bool TryHold(LoopStream stream, int bytes)
    {
        if (_ofThread is not { _isBusy: true } loop) return false;
        // A large answer keeps the thread for long, so the others do not wait for it.
        bool isLarge = bytes >= LargeBytes;
        if (isLarge || loop._held.Count == MostHeld) loop.PushHeld();
        if (isLarge) return false;
        loop._held.Add(stream);
        return true;
    }

    private static SocketLoop Start()
    {
        var loop = new SocketLoop(new EventQueue());
        new Thread(loop.Run) { IsBackground = true, Name = "ingress" }.UnsafeStart();
        return loop;
    }

    private void Run()
    {
        _ofThread = this;
        var events = new ReadinessEvent[256];
        while (true)
        {
            int count = _queue.Wait(events, Timeout.InfiniteTimeSpan);
            _isBusy = count >= BusyEvents;
            foreach ((long token, Readiness what) in events.AsSpan(0, count))
            {
                if (_streams.TryGetValue(token, out LoopStream? stream)) stream.Notify(what);
            }
            PushHeld();
        }
    }

    private void PushHeld()
    {
        foreach (LoopStream stream in _held) stream.Push();
        _held.Clear();
    }
}
