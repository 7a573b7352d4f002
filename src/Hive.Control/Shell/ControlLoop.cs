using System.Collections.Immutable;
using System.Threading.Channels;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Shell;

/// <summary>
/// Runs a <see cref="ControlNode"/> in a queen. Passes changes, leadership, results and time to it,
/// and proposes its decisions. Only this loop uses the node; everything else adds inputs to its
/// queue.
/// </summary>
/// <remarks>The loop, and what it awaits, has a thread of its own. The thread pool serves the requests of clients. After the death of a
/// leader, thousands of drones connect to the others at the same time, and the controllers must not wait behind them.</remarks>
public sealed class ControlLoop : IAsyncDisposable
{
    private readonly IControlHost _host;
    private readonly ControlNode _node;
    private readonly ModelFeed _feed;
    private readonly Channel<ControlInput> _inbox =
        Channel.CreateUnbounded<ControlInput>(new UnboundedChannelOptions { SingleReader = true });

    // Never disposed: a change that is being published, or the answer to a proposal, may still signal it after the end of this loop.
    private readonly SemaphoreSlim _news = new(0, 1);

    /// <summary>Closed when the thread ends.</summary>
    private readonly Channel<(SendOrPostCallback Continue, object? State)> _continuations =
        Channel.CreateUnbounded<(SendOrPostCallback, object?)>(new UnboundedChannelOptions { SingleReader = true });

    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Number of calls in progress that continue on this thread. Only the thread itself reads it.</summary>
    private int _open;
    private Task _running = Task.CompletedTask;
    private volatile Exception? _failure;

    /// <param name="controllers">The controllers to run; see <see cref="StandardControllers"/>.</param>
    /// <param name="observer">Receives every exception of a controller. Null only if there is
    /// no log to write to.</param>
    /// <param name="shared">Shares the decoded objects with the API server of this member. Null if there is none.</param>
    public ControlLoop(
        IControlHost host, ControllerCatalog controllers, ControlLimits limits, IControlObserver? observer, DecodedObjects? shared = null)
    {
        _host = host;
        _node = new ControlNode(controllers, limits, host.Store.Snapshot, observer, shared);
        _feed = new ModelFeed(host.Store, limits.FeedRevisions, Ring);
    }

    /// <summary>
    /// Completes when the loop is disposed, or with an exception after a bug. The queen must not
    /// continue without its control plane.
    /// </summary>
    public Task Completion => _running;

    public void Start()
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _running = ended.Task;
        new Thread(() => Run(ended)) { Name = "hive-control", IsBackground = true }.Start();
    }

    /// <summary>Completes when the loop's thread begins its next turn, or has ended. So a caller can notice a hang.</summary>
    public Task PingAsync()
    {
        var answered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new LoopContext(this).Post(_ => answered.SetResult(), null);
        return answered.Task;
    }

    private void Run(TaskCompletionSource ended)
    {
        SynchronizationContext.SetSynchronizationContext(new LoopContext(this));
        try
        {
            _ = FollowLeadershipAsync(_stopping.Token);
            Decide(_stopping.Token);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The calls in progress were cancelled, too, and end here.
            for (Continue(); _open > 0; Continue()) _news.Wait(CancellationToken.None);
            ended.SetCanceled(_stopping.Token);
        }
        catch (Exception bug)
        {
            ended.SetException(bug);
        }
        finally
        {
            _continuations.Writer.Complete();
            Continue();
        }
    }

    /// <summary>
    /// Ends the loop. Never throws, because the queen must stop in order also after a bug.
    /// <see cref="Completion"/> has the exception.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        _feed.Dispose();
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private void Decide(CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            Continue();
            if (_failure is { } failure) throw new InvalidOperationException("a call of the control plane failed", failure);
            if (_feed.Take(_node.Model.At) is { } fed) _node.Step(fed);
            while (_inbox.Reader.TryRead(out var input)) _node.Step(input);
            _node.Step(new ControlInput.Tick(_host.Now));
            _node.Step(new ControlInput.Measured(_host.Space));
            var ready = _node.TakeReady();
            // The result of each call becomes an input or is stored in _failure, so this loop notices all of them.
            foreach (var batch in ready.Propose) _ = ProposeAsync(batch, cancellation);
            // These may take long, so they run on the thread pool.
            foreach (string path in ready.Ask) _ = Task.Run(() => AskAsync(path, cancellation), cancellation);
            foreach (var review in ready.Review) _ = Task.Run(() => ReviewAsync(review, cancellation), cancellation);
            Wait(ready.WakeAt, cancellation);
        }
    }

    /// <summary>Runs what waited for something that has happened.</summary>
    private void Continue()
    {
        while (_continuations.Reader.TryRead(out var next)) next.Continue(next.State);
    }

    /// <summary>Waits until there is an input or the deadline has passed.</summary>
    private void Wait(LogTime? wakeAt, CancellationToken cancellation)
    {
        if (wakeAt is not { } at)
        {
            _news.Wait(cancellation);
            return;
        }
        var pause = at - _host.Now.Log;
        if (pause <= TimeSpan.Zero) pause = TimeSpan.Zero;
        else if (pause > LongestPause) pause = LongestPause;
        // Wait one millisecond longer, so that a timer that fires early does not cause an unnecessary iteration.
        _news.Wait(pause == TimeSpan.Zero ? TimeSpan.Zero : pause + TimeSpan.FromMilliseconds(1), cancellation);
    }

    /// <summary>
    /// Log time may differ from this machine's time, so the deadline is checked at least this
    /// often.
    /// </summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    private async Task FollowLeadershipAsync(CancellationToken cancellation)
    {
        _open++;
        try
        {
            while (true)
            {
                var scope = await _host.WaitForLeadershipAsync(cancellation);
                Post(new ControlInput.Lead(scope.Term, scope.FirstOfTerm, _host.Now));
                var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                await using (scope.Lost.Register(lost.SetResult)) await lost.Task.WaitAsync(cancellation);
#if HIVE_FAULTS
                if (KnownFault.Is(KnownFault.ControlWithoutFence)) continue;
#endif
                Post(new ControlInput.StandDown(scope.Term));
            }
        }
        catch (OperationCanceledException)
        {
            // The loop is ending, or its member has stopped by itself and reports the reason.
        }
        catch (Exception failure)
        {
            _failure = failure;
            Ring();
        }
        finally
        {
            _open--;
        }
    }

    /// <summary>Every batch is answered by exactly one Decided input, whatever happens.</summary>
    private async Task ProposeAsync(ControlBatchCommand batch, CancellationToken cancellation)
    {
        ControlProposal proposal;
        _open++;
        try
        {
            proposal = await _host.ProposeAsync(batch, cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return;
        }
        catch (Exception failure)
        {
            _failure = failure;
            Ring();
            return;
        }
        finally
        {
            _open--;
        }
        var outcomes = (proposal.Applied?.Result as ControlBatchResult)?.Outcomes ?? ImmutableArray<DecisionOutcome>.Empty;
        var fate = proposal.Applied?.Error == StoreError.Fenced ? BatchFate.Fenced : proposal.Fate;
        var at = proposal.Applied?.Revision ?? Revision.Zero;
        Post(new ControlInput.Decided(new BatchResult(batch.Header.Leadership, batch.Header.Sequence, fate, at, outcomes)));
    }

    /// <summary>Every request is answered by exactly one Answered input, unless the loop ends.</summary>
    private async Task AskAsync(string path, CancellationToken cancellation)
    {
        try
        {
            var (code, body) = await _host.AskAsync(path, cancellation);
            Post(new ControlInput.Answered(new ApiAnswer(path, code, body, _host.Now.Log)));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The loop is ending.
        }
        catch (Exception failure)
        {
            // The controller that made the request reports the error to users. Other decisions continue.
            Post(new ControlInput.Answered(new ApiAnswer(path, 0, System.Text.Encoding.UTF8.GetBytes(failure.Message), _host.Now.Log)));
        }
    }

    /// <summary>Every review is answered by exactly one Reviewed input.</summary>
    private async Task ReviewAsync(PlanReview review, CancellationToken cancellation)
    {
        try
        {
            Post(await _host.ReviewAsync(review, cancellation));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The loop is ending, so the answer is no longer needed.
        }
        catch (Exception failure)
        {
            // The cause may be a webhook or a policy of a user. The controller reports it in an event, and tries again later.
            var refused = new Status
            {
                Code = 500,
                Reason = StatusReason.InternalError,
                Message = $"webhooks and policies could not be asked: {failure.Message}",
            };
            Post(review.Refuse(refused));
        }
    }

    private void Post(ControlInput input)
    {
        // The queue is never full. It holds at most one result for each batch, request and review in progress, plus changes of
        // leadership.
        Invariant.Check(_inbox.Writer.TryWrite(input));
        Ring();
    }

    private void Ring()
    {
        try
        {
            if (_news.CurrentCount == 0) _news.Release();
        }
        catch (SemaphoreFullException)
        {
            // Another thread has already signalled the loop.
        }
    }

    /// <summary>
    /// Lets asynchronous methods that were called by the loop continue on its thread, and on the
    /// thread pool after its end. Some outlive the loop, because a proposal may run the queen's
    /// consensus on this thread, which starts work of its own.
    /// </summary>
    private sealed class LoopContext(ControlLoop loop) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            if (loop._continuations.Writer.TryWrite((d, state))) loop.Ring();
            else base.Post(d, state);
        }

        public override void Send(SendOrPostCallback d, object? state) => throw new NotSupportedException();

        public override SynchronizationContext CreateCopy() => this;
    }
}
