using System.Diagnostics;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Drone;
using Hive.Drone.Shell;
using Hive.Objects;

namespace Hive.Benchmarks.Patience;

/// <summary>Renews a session as a real drone does: every second, without waiting for the last answer.</summary>
internal sealed class RenewingDrone(Node node, QueenPool pool, QueenPatience patience) : IAsyncDisposable
{
    private readonly HttpQueenLink _link = new(new KubernetesClient(pool), TimeProvider.System) { Patience = patience };
    private readonly Lock _gate = new();
    private Uri _queen = pool.Preferred;
    private long _renewed;
    private SessionGrant _session;

    /// <summary>How often the drone changed its queen.</summary>
    public int Moves { get; private set; }

    /// <summary>The longest time from sending a successful renewal to the answer of the next one.</summary>
    public TimeSpan LongestGap { get; private set; }

    /// <summary>Whether a real drone would have taken its session for ended.</summary>
    public bool LostSession => LongestGap >= _session.TimeToLive;

    public async Task RunAsync(Task end, TaskCompletionSource opened, CancellationToken cancellation)
    {
        LinkAnswer<Node> known = await _link.RegisterAsync(node, cancellation);
        LinkAnswer<SessionGrant> session =
            await _link.OpenSessionAsync(node.Name, new(known.Value?.Metadata.Uid, "boot"), cancellation);
        if (!session.Ok) throw new InvalidOperationException($"{node.Name} got no session: {known.Problem} {session.Problem}");
        (_session, _renewed) = (session.Value, Stopwatch.GetTimestamp());
        opened.SetResult();
        var renewals = new List<Task>();
        using var timer = new PeriodicTimer(DroneLimits.RenewEvery);
        while (!end.IsCompleted && await timer.WaitForNextTickAsync(cancellation)) renewals.Add(RenewAsync(renewals.Count, cancellation));
        lock (_gate) NoteGap();
        await Task.WhenAll(renewals);
    }

    public ValueTask DisposeAsync() => _link.DisposeAsync();

    private async Task RenewAsync(long sequence, CancellationToken cancellation)
    {
        long sent = Stopwatch.GetTimestamp();
        LinkAnswer<TimeSpan> answer = await _link.RenewAsync(node.Name, _session.Lease, sequence, cancellation);
        lock (_gate)
        {
            if (pool.Preferred != _queen) (_queen, Moves) = (pool.Preferred, Moves + 1);
            if (!answer.Ok || answer.Value == TimeSpan.Zero) return;
            NoteGap();
            _renewed = Math.Max(_renewed, sent);
        }
    }

    private void NoteGap()
    {
        TimeSpan gap = Stopwatch.GetElapsedTime(_renewed);
        if (gap > LongestGap) LongestGap = gap;
    }
}
