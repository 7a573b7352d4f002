using System.Threading.Channels;
using Hive.Drone.Contracts;
using Hive.Drone.Session;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// Keeps the Node object up to date. Registers the node, sends its status after a change or a new
/// session, and renews the kube-node-lease object. Without the session it writes nothing to an
/// existing Node, which may belong to another machine.
/// </summary>
internal sealed class NodeKeeper
{
    public const string SilentRuntime = "the container runtime does not answer";

    private static readonly TimeSpan LeaseEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StatusEvery = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);
    private readonly IQueenLink _link;
    private readonly Func<string, Node> _describe;
    private readonly DroneLoop _loop;
    private readonly DroneOptions _options;
    private readonly NodeEvents _news;
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(1);
    private readonly TaskCompletionSource _shutdownTold = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isAsked;
    private string _lastFailure = "";

    /// <summary>The UID of the Node that got the last status. Empty before the first one.</summary>
    private string _uid = "";

    /// <summary>The last status. Null if the next one is due at once.</summary>
    private (string Problem, long At, ClusterSettings Settings)? _posted;

    /// <param name="describe">Returns the Node, given the reason why it is not ready.</param>
    public NodeKeeper(IQueenLink link, Func<string, Node> describe, DroneLoop loop, DroneOptions options)
    {
        (_link, _describe, _loop, _options) = (link, describe, loop, options);
        _news = new NodeEvents(link, options.Clock);
        loop.NodeChanged += PostAgain;
        if (options.Network is { } network) network.Changed += PostAgain;
    }

    /// <inheritdoc cref="RuntimeTrial.Problem"/>
    public Func<string> TrialProblem { get; init; } = () => "";

    private SessionView Session => _loop.Session.Current;

    /// <summary>Sends the status of a machine that shuts down. Completes when the queens know it.</summary>
    public async Task TellShutdownAsync()
    {
        Invariant.Check(Session.State == SessionState.ShuttingDown);
        PostAgain();
        await _shutdownTold.Task;
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            if (Session.IsGranted) await KeepAsync(run);
            else await FindAsync(run);
        }
    }

    /// <summary>Finds the Node's UID, which a request for a session needs. Creates the Node if there is none.</summary>
    private async Task FindAsync(LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        LinkAnswer<Node> found = await _link.FindOwnNodeAsync(_options.NodeName, cancellation);
        if (found.Fate == LinkFate.NotFound && Session.MayBeCopy)
        {
            found = await _link.RegisterAsync(_describe(Problem()) with { Status = new NodeStatus() }, cancellation);
        }
        else if (found.Fate == LinkFate.NotFound)
        {
            found = await PostAsync(cancellation);
        }
        _posted = null;
        if (!found.Ok)
        {
            await PauseAfterFailureAsync(found, run);
            return;
        }
        _loop.Registered(found.Value!.Metadata.Uid);
        // The loop wakes this keeper when it has the session, or needs another uid.
        await WaitAsync(LeaseEvery, run);
    }

    private async Task KeepAsync(LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        bool isAsked = Interlocked.Exchange(ref _isAsked, false);
        if (isAsked || IsStatusDue())
        {
            LinkAnswer<Node> answer = await PostAsync(cancellation);
            if (!answer.Ok)
            {
                await PauseAfterFailureAsync(answer, run);
                return;
            }
        }
        if (Session.WithdrawsAbsence)
        {
            LinkAnswer<bool> withdrawal = await _link.AnnounceAbsenceAsync(_options.NodeName, null, cancellation);
            if (withdrawal.Ok) _loop.Session.Step(new SessionInput.AbsenceWithdrawn());
        }
        LinkAnswer<Lease> lease = await _link.RenewNodeLeaseAsync(_options.NodeName, _uid, cancellation);
        if (lease.Fate == LinkFate.Refused) run.Fail($"the queens refuse the Lease of the node: {lease.Problem}");
        if (_posted?.Problem != Problem()) return;
        // The queens refuse all calls of this node. Registering again shows the reason.
        if (lease.Fate is LinkFate.Refused or LinkFate.Removed) _posted = null;
        await WaitAsync(Session.ShowsAbsence ? RetryAfter : LeaseEvery, run);
    }

    private bool IsStatusDue()
    {
        if (_posted is not { } posted) return true;
        bool isMisplaced = _options.KnownAddress() is { } known && known != _loop.Machine.Identity.Address;
        bool hasChanged = posted.Problem != Problem() || posted.Settings != _options.Settings();
        return isMisplaced || hasChanged || _options.Clock.GetElapsedTime(posted.At) >= StatusEvery;
    }

    private async Task<LinkAnswer<Node>> PostAsync(CancellationToken cancellation)
    {
        string problem = Problem();
        ClusterSettings settings = _options.Settings();
        _posted = null;
        LinkAnswer<Node> answer = await _link.RegisterAsync(_describe(problem), cancellation);
        if (answer is not { Ok: true, Value: { } node }) return answer;
        _lastFailure = "";
        _posted = (problem, _options.Clock.GetTimestamp(), settings);
        if (problem == NodeShutdown.Message) _shutdownTold.TrySetResult();
        if (_uid.Length == 0) _options.Log.NodeRegistered(_options.NodeName);
        else if (node.Metadata.Uid != _uid) _options.Log.NodeRegisteredAnew(_options.NodeName);
        _uid = node.Metadata.Uid;
        _loop.Registered(_uid);
        await _news.TellAsync(node, cancellation);
        _loop.Session.Step(new SessionInput.StatusPosted(ShowsAbsence: NodeAbsence.Until(node) is not null));
        return answer;
    }

    private Task PauseAfterFailureAsync(LinkAnswer<Node> failed, LoopRun run)
    {
        string problem = failed.Problem;
        if (failed.Fate is LinkFate.Refused or LinkFate.Removed) run.Fail($"the queens refuse the status of the node: {problem}");
        if (failed.Fate == LinkFate.Removed) _loop.Removed();
        _loop.Session.Step(new SessionInput.NodeFailed());
        if (problem != _lastFailure) _options.Log.NodeNotRegistered(_options.NodeName, problem);
        _lastFailure = problem;
        return run.PauseAsync(RetryAfter);
    }

    /// <summary>Returns after the pause, or at the next <see cref="PostAgain"/>.</summary>
    private async Task WaitAsync(TimeSpan pause, LoopRun run)
    {
        using ITimer alarm = _options.Clock.CreateTimer(_ => _wake.Writer.TryWrite(true), null, pause, Timeout.InfiniteTimeSpan);
        await run.IdleAsync(_wake.Reader.ReadAsync(run.Cancellation));
    }

    /// <summary>The reason why pods cannot start here now. Empty if the node is ready.</summary>
    private string Problem() =>
        Session.State == SessionState.ShuttingDown ? NodeShutdown.Message
        : !_loop.RuntimeWell ? SilentRuntime
        : TrialProblem() is { Length: > 0 } failure ? failure
        : _options.Network is { Problem: { Length: > 0 } problem } ? $"the pod network is not ready: {problem}"
        : _options.Obstacle();

    /// <summary>Requests that the node's status is sent again.</summary>
    public void PostAgain()
    {
        Volatile.Write(ref _isAsked, true);
        _wake.Writer.TryWrite(true);
    }
}
