using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using Hive.Benchmarks.Scheduling;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Drone;
using Hive.Drone.Shell;
using Hive.Objects;
using Hive.Platform.Certificates;

namespace Hive.Benchmarks.Scale;

/// <summary>
/// Drones without containers. Each has its own certificate and connection, and makes the calls of a real drone's agent with the same code:
/// it registers its node, renews its session and the node's Lease, sends its status every five minutes,
/// follows its pods, and keeps a spare connection.
/// </summary>
internal sealed class SimulatedDrones : IAsyncDisposable
{
    private const int ToldEvery = 250;
    private static readonly TimeSpan LeaseEvery = TimeSpan.FromSeconds(10), StatusEvery = TimeSpan.FromMinutes(5);
    private readonly List<(KubernetesClient Client, string Node)> _clients = [];
    private readonly List<SkippingClock> _clocks = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _running = [];
    private long _renewals;
    private long _lost;
    private long _late;
    private long _pods;
    private long _changes;
    private long _lists;

    public DroneCounts Counts => new(
        Interlocked.Read(ref _renewals), Interlocked.Read(ref _late), Interlocked.Read(ref _lost), Interlocked.Read(ref _pods),
        Interlocked.Read(ref _changes), Interlocked.Read(ref _lists));

    /// <param name="pki">The folder with the cluster's authority.</param>
    /// <param name="together">How many drones start at the same time. All at once would be a cluster after a power cut.</param>
    public static async Task<SimulatedDrones> StartAsync(string pki, Uri[] queens, int count, int together, CancellationToken cancellation)
    {
        var drones = new SimulatedDrones();
        using var authority = CertificateAuthority.Load(
            await File.ReadAllTextAsync(Path.Combine(pki, "ca.crt"), cancellation),
            await File.ReadAllTextAsync(Path.Combine(pki, "ca.key"), cancellation));
        var trusted = X509Certificate2.CreateFromPem(authority.CertificatePem);
        using var starting = new SemaphoreSlim(together);
        var opened = new List<Task>();
        long begun = Stopwatch.GetTimestamp();
        for (int i = 0; i < count; i++)
        {
            await starting.WaitAsync(cancellation);
            if (i > 0 && i % ToldEvery == 0)
            {
                await Console.Error.WriteLineAsync(
                    $"  {i} drones after {Stopwatch.GetElapsedTime(begun).TotalSeconds:0} s; {drones.Counts.Lost} sessions lost");
            }
            Node node = SimulatedCluster.Node(i);
            node = node with
            {
                Status = node.Status with { Addresses = [new NodeAddress { Type = "InternalIP", Address = "127.0.0.1" }] },
            };
            var subject = new CertificateSubject($"system:node:{node.Name}", "system:nodes", []);
            X509Certificate2 own = authority.Issue(subject, CertificateUse.Client, DateTimeOffset.UtcNow).ToCertificate();
            drones._clocks.Add(new SkippingClock());
            var pool = new QueenPool(new QueenAddresses(queens), new ClientCredentials(trusted, own), drones._clocks[i], first: i);
            var open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var client = new KubernetesClient(pool);
            drones._clients.Add((client, node.Name));
            drones._running.Add(drones.RunAsync(new HttpQueenLink(client, TimeProvider.System), node, open));
            drones._running.Add(pool.KeepSpareAsync(drones._stop.Token));
            opened.Add(ReleaseAsync(open.Task, starting));
        }
        await Task.WhenAll(opened).WaitAsync(cancellation);
        return drones;
    }

    /// <summary>Lets each drone make the requests of its network too. Returns when all have their lists.</summary>
    public Task StartNetworksAsync(int together, CancellationToken cancellation) => Parallel.ForEachAsync(
        _clients, new ParallelOptions { MaxDegreeOfParallelism = together, CancellationToken = cancellation }, async (drone, _) =>
        {
            Task running = await new SimulatedNetwork(drone.Client, drone.Node, () => Interlocked.Increment(ref _changes),
                () => Interlocked.Increment(ref _lists), _stop.Token).StartAsync();
            lock (_running) _running.Add(running);
        });

    /// <summary>Lets the drones return to their first queens, 40 in each second.</summary>
    public async Task ReturnAsync(CancellationToken cancellation)
    {
        foreach (SkippingClock[] some in _clocks.Chunk(10))
        {
            foreach (SkippingClock clock in some) clock.Skip();
            await Task.Delay(TimeSpan.FromMilliseconds(250), cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private static async Task ReleaseAsync(Task open, SemaphoreSlim starting)
    {
        await open;
        starting.Release();
    }

    private async Task RunAsync(HttpQueenLink link, Node node, TaskCompletionSource opened)
    {
        await using (link)
        {
            LeaseId lease = await OpenAsync(link, node);
            Task others = Task.WhenAll(FollowAsync(link, node.Name), KeepNodeLeaseAsync(link, node), KeepStatusAsync(link, node));
            opened.SetResult();
            for (long sequence = 0; !others.IsFaulted; sequence++)
            {
                long begun = Stopwatch.GetTimestamp();
                LinkAnswer<TimeSpan> answer = await link.RenewAsync(node.Name, lease, sequence, _stop.Token);
                // A real drone would have stopped its fenced pods by now.
                TimeSpan inTime = answer.Value - DroneLimits.RenewalPause(answer.Value);
                bool isLate = answer.Value > TimeSpan.Zero && Stopwatch.GetElapsedTime(begun) > inTime;
                if (!answer.Ok || isLate)
                {
                    Interlocked.Increment(ref _late);
                }
                else if (answer.Value > TimeSpan.Zero)
                {
                    Interlocked.Increment(ref _renewals);
                }
                else
                {
                    Interlocked.Increment(ref _lost);
                    lease = await OpenAsync(link, node);
                }
                TimeSpan left = DroneLimits.RenewalPause(answer.Value) - Stopwatch.GetElapsedTime(begun);
                await Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero, _stop.Token);
            }
            await others;
        }
    }

    private async Task<LeaseId> OpenAsync(HttpQueenLink link, Node node)
    {
        while (true)
        {
            LinkAnswer<Node> known = await link.RegisterAsync(node, _stop.Token);
            if (known.Ok)
            {
                string uid = known.Value!.Metadata.Uid;
                LinkAnswer<SessionGrant> answer = await link.OpenSessionAsync(node.Name, new(uid, "simulated"), _stop.Token);
                if (answer.Ok) return answer.Value.Lease;
            }
            await Task.Delay(DroneLimits.RenewEvery / 2, _stop.Token);
        }
    }

    private async Task KeepNodeLeaseAsync(HttpQueenLink link, Node node)
    {
        // Spread over the period, because real drones do not start at the same moment either.
        await Task.Delay(LeaseEvery * Random.Shared.NextDouble(), _stop.Token);
        while (true)
        {
            await link.RenewNodeLeaseAsync(node.Name, node.Metadata.Uid, _stop.Token);
            await DronePause.WaitAsync(LeaseEvery, _stop.Token);
        }
    }

    private async Task KeepStatusAsync(HttpQueenLink link, Node node)
    {
        for (TimeSpan pause = StatusEvery * Random.Shared.NextDouble(); ; pause = StatusEvery)
        {
            await DronePause.WaitAsync(pause, _stop.Token);
            Time now = Time.From(DateTimeOffset.UtcNow);
            IEnumerable<NodeCondition> conditions = node.Status.Conditions.Select(condition => condition with { LastHeartbeatTime = now });
            await link.RegisterAsync(node with { Status = node.Status with { Conditions = [.. conditions] } }, _stop.Token);
        }
    }

    private async Task FollowAsync(HttpQueenLink link, string node)
    {
        await foreach (DesiredUpdate update in link.FollowPodsAsync(node, Revision.Zero, _stop.Token))
        {
            Interlocked.Add(ref _pods, update.Message switch
            {
                Hive.Drone.Desired.DesiredMessage.Complete complete => complete.Pods.Length,
                Hive.Drone.Desired.DesiredMessage.Delta delta => delta.Put.Length,
                _ => 0,
            });
        }
    }
}
