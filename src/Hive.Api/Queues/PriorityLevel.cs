using Hive.Api.Limits;

namespace Hive.Api.Queues;

/// <summary>
/// Distributes the slots of one level among its callers. A caller has at most a quarter of them.
/// Its further requests wait in its own queue, and free slots are given to the queues in turn.
/// </summary>
internal sealed class PriorityLevel(LevelShare share, ApiLimits limits, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, CallerState> _callers = new(StringComparer.Ordinal);
    private readonly LinkedList<CallerState> _waiting = [];
    private int _running;
    private int _queued;
    private int _streams;

    /// <summary>The number of open streams.</summary>
    public int Streams => Volatile.Read(ref _streams);

    private int RequestsPerCaller => Math.Max(1, share.Requests / LevelShare.CallerPart);

    /// <summary>The current requests, streams and queue of one caller.</summary>
    private sealed class CallerState(string name)
    {
        public string Name { get; } = name;

        public Queue<TaskCompletionSource<bool>> Queue { get; } = [];

        public int Running { get; set; }

        public int Streams { get; set; }

        public bool IsIdle => Running == 0 && Streams == 0 && Queue.Count == 0;
    }

    /// <summary>
    /// Returns a slot for one request, after waiting if necessary. Null if the caller's queue is
    /// full or the waiting time is over.
    /// </summary>
    public async ValueTask<RequestPlace?> EnterAsync(string name, CancellationToken cancellation)
    {
        CallerState caller;
        TaskCompletionSource<bool> turn;
        lock (_gate)
        {
            caller = _callers.TryGetValue(name, out CallerState? known) ? known : _callers[name] = new CallerState(name);
            if (_running < share.Requests && caller.Running < RequestsPerCaller)
            {
                Start(caller);
                return new RequestPlace(this, caller.Name);
            }
            if (caller.Queue.Count >= RequestsPerCaller || _queued >= share.Requests) return null;
            turn = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            if (caller.Queue.Count == 0) _waiting.AddLast(caller);
            caller.Queue.Enqueue(turn);
            _queued++;
        }
        using var timeout = new CancellationTokenSource(limits.QueueTimeout, time);
        using CancellationTokenRegistration late = timeout.Token.Register(() => turn.TrySetResult(false));
        using CancellationTokenRegistration gone = cancellation.Register(() => turn.TrySetCanceled(cancellation));
        return await turn.Task ? new RequestPlace(this, name) : null;
    }

    /// <summary>
    /// Exchanges a request's slot for that of a stream. False if the caller or the level has too
    /// many streams.
    /// </summary>
    public bool TryBecomeStream(string name)
    {
        lock (_gate)
        {
            CallerState caller = _callers[name];
            if (_streams >= share.Streams || caller.Streams >= share.StreamsPerCaller) return false;
            _streams++;
            caller.Streams++;
            End(caller);
            return true;
        }
    }

    public void LeaveRequest(string name)
    {
        lock (_gate) End(_callers[name]);
    }

    public void LeaveStream(string name)
    {
        lock (_gate)
        {
            CallerState caller = _callers[name];
            _streams--;
            caller.Streams--;
            if (caller.IsIdle) _callers.Remove(name);
        }
    }

    private void Start(CallerState caller)
    {
        _running++;
        caller.Running++;
    }

    private void End(CallerState caller)
    {
        _running--;
        caller.Running--;
        GiveTurns();
        if (caller.IsIdle) _callers.Remove(caller.Name);
    }

    /// <summary>
    /// Gives free slots to waiting callers, one each in turn. Skips callers that already have their
    /// maximum.
    /// </summary>
    private void GiveTurns()
    {
        LinkedListNode<CallerState>? next = _waiting.First;
        while (next is not null && _running < share.Requests)
        {
            (LinkedListNode<CallerState> node, CallerState caller) = (next, next.Value);
            next = next.Next;
            if (caller.Running >= RequestsPerCaller) continue;
            bool given = false;
            while (!given && caller.Queue.TryDequeue(out TaskCompletionSource<bool>? turn))
            {
                _queued--;
                given = turn.TrySetResult(true);
            }
            if (given) Start(caller);
            _waiting.Remove(node);
            if (caller.Queue.Count > 0) _waiting.AddLast(node);
            else if (caller.IsIdle) _callers.Remove(caller.Name);
        }
    }
}

/// <summary>The slot of one request. Disposing it releases the slot.</summary>
internal sealed class RequestPlace(PriorityLevel level, string caller) : IDisposable
{
    private bool _isStream;

    /// <summary>
    /// Called before a request becomes a watch or a session. As a stream, it no longer uses a slot
    /// for short requests.
    /// </summary>
    public bool TryBecomeStream() => _isStream || (_isStream = level.TryBecomeStream(caller));

    public void Dispose()
    {
        if (_isStream) level.LeaveStream(caller);
        else level.LeaveRequest(caller);
    }
}
