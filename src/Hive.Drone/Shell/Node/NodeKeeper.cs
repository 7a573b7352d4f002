using System.Diagnostics.CodeAnalysis;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>
/// Keeps the Node object up to date. Registers the node, sends its status after a change or a new
/// session, and renews the kube-node-lease object. Without the session it writes nothing to an
/// existing Node, which may belong to another machine.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, so it holds nothing to release.")]
internal sealed class NodeKeeper
{
    public const string SilentRuntime = "the container runtime does not answer";

    private static readonly TimeSpan LeaseEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StatusEvery = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);
    private readonly IQueenLink _link;
    private readonly NodeDescription _description;
    private readonly DroneLoop _loop;
    private readonly DroneOptions _options;
    private readonly int _port;
    private readonly NodeEvents _news;
    private readonly SemaphoreSlim _again = new(0, 1);
    private readonly TaskCompletionSource _shutdownTold = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isShuttingDown;

    public NodeKeeper(IQueenLink link, NodeDescription description, DroneLoop loop, DroneOptions options, int port)
    {
        (_link, _description, _loop, _options, _port) = (link, description, loop, options, port);
        _news = new NodeEvents(link, options.Clock);
        loop.NodeChanged += PostAgain;
        if (options.Network is { } network) network.Changed += PostAgain;
    }

    /// <summary>Returns the resources that are short, and the fault that keeps pods from starting.</summary>
    public Func<Usage.NodeHealth> Health { get; set; } = () => Usage.NodeHealth.Sound;

    /// <inheritdoc cref="RuntimeTrial.Problem"/>
    public Func<string> TrialProblem { get; init; } = () => "";

    /// <summary>Adds the resources of device plugins.</summary>
    public Func<NodeStatus, NodeStatus> WithDevices { get; set; } = status => status;

    /// <summary>True once the node is registered.</summary>
    public bool IsRegistered { get; private set; }

    /// <summary>True while a request that withdraws the last absence is due, or may still arrive.</summary>
    public bool MayWithdrawAbsence { get; private set; }

    /// <summary>Makes the node not ready, because its machine shuts down. Completes when the queens know it.</summary>
    public Task TellShutdownAsync()
    {
        _isShuttingDown = true;
        PostAgain();
        return _shutdownTold.Task;
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        string uid = "";
        string last = "";
        string? posted = null;
        long statusAt = 0;
        ClusterSettings? settings = null;
        while (!cancellation.IsCancellationRequested)
        {
            string problem = Problem();
            TimeSpan pause = uid.Length == 0 || posted != problem ? TimeSpan.Zero : MayWithdrawAbsence ? RetryAfter : LeaseEvery;
            bool asked = await _again.WaitAsync(pause, cancellation);
            bool due = statusAt == 0 || _options.Clock.GetElapsedTime(statusAt) >= StatusEvery || settings != _options.Settings();
            bool isGranted = _loop.IsGranted;
            bool isMisplaced = _options.KnownAddress() is { } known && known != _description.HostAddress.Primary;
            if (!isGranted || isMisplaced || asked || uid.Length == 0 || posted != problem || due)
            {
                problem = Problem();
                ClusterSettings described = _options.Settings();
                Node node = _description.Describe(_port, Health(), problem);
                LinkAnswer<Node>? found = isGranted ? null : await _link.GetNodeAsync(_options.NodeName, cancellation);
                if (found is { Fate: LinkFate.NotFound } && _loop.Claim.MayBeCopy)
                {
                    // With its address in the new Node, a copy would be the holder of the name.
                    found = await _link.RegisterAsync(node with { Status = new NodeStatus() }, cancellation);
                }
                if (found is { Ok: true, Value: { } existing })
                {
                    _loop.Registered(existing.Metadata.Uid);
                    // The loop wakes this keeper when it has the session, or needs another uid.
                    await _again.WaitAsync(LeaseEvery, cancellation);
                    posted = null;
                    continue;
                }
                node = node with { Status = WithDevices(node.Status) };
                LinkAnswer<Node> answer = found is { Fate: not LinkFate.NotFound } failed
                    ? failed
                    : await _link.RegisterAsync(node, cancellation);
                if (!answer.Ok)
                {
                    _loop.Claim.Failed();
                    if (answer.Problem != last) _options.Log.NodeNotRegistered(_options.NodeName, answer.Problem);
                    last = answer.Problem;
                    await Task.Delay(RetryAfter, _options.Clock, cancellation);
                    // A change of pressure or devices must not wait for the next regular status.
                    statusAt = 0;
                    continue;
                }
                last = "";
                if (problem == NodeShutdown.Message) _shutdownTold.TrySetResult();
                MayWithdrawAbsence = NodeAbsence.Until(answer.Value!) is not null;
                (posted, statusAt, settings) = (problem, _options.Clock.GetTimestamp(), described);
                if (uid.Length == 0) _options.Log.NodeRegistered(_options.NodeName);
                else if (answer.Value!.Metadata.Uid != uid) _options.Log.NodeRegisteredAnew(_options.NodeName);
                uid = answer.Value!.Metadata.Uid;
                _loop.Registered(uid);
                await _news.TellAsync(answer.Value, cancellation);
                IsRegistered = true;
            }
            // Fenced pods may outlive the session only while the queens see the announcement.
            if (MayWithdrawAbsence && _loop.IsRenewed)
            {
                MayWithdrawAbsence = !(await _link.AnnounceAbsenceAsync(_options.NodeName, null, cancellation)).Ok;
            }
            LinkAnswer<Lease> lease = await _link.RenewNodeLeaseAsync(_options.NodeName, uid, cancellation);
            // The queens refuse all calls of this node. Registering again shows the reason, for example that the node was removed
            // from the cluster.
            if (lease.Fate == LinkFate.Refused) statusAt = 0;
        }
    }

    /// <summary>The reason why pods cannot start here now. Empty if the node is ready.</summary>
    private string Problem() =>
        _isShuttingDown ? NodeShutdown.Message
        : !_loop.RuntimeWell ? SilentRuntime
        : TrialProblem() is { Length: > 0 } failure ? failure
        : _options.Network is { Problem: { Length: > 0 } problem } ? $"the pod network is not ready: {problem}"
        : _options.Obstacle();

    /// <summary>Requests that the node's status is sent again.</summary>
    public void PostAgain()
    {
        lock (_again)
        {
            if (_again.CurrentCount == 0) _again.Release();
        }
    }
}
