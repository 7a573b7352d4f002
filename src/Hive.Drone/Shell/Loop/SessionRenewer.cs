using System.Threading.Channels;
using Hive.Drone.Contracts;
using Hive.Drone.Fence;
using Hive.Drone.Planning;
using Hive.Drone.Runtimes;

namespace Hive.Drone.Shell;

/// <summary>
/// Renews the session and stores its deadline beside the drone's loop, which may wait for its disk.
/// </summary>
/// <param name="gate">Guards <paramref name="node"/>. It is never held during I/O.</param>
/// <param name="changed">Wakes the loop.</param>
internal sealed class SessionRenewer(
    DroneNode node, Lock gate, IQueenLink link, IDeadlineFile file, DroneOptions options, Func<DroneNow> now, Action changed)
{
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(1);
    private readonly Lock _fileGate = new();
    private readonly HangRule _turns = new();

    /// <summary>Called when a queen answers that the node was removed.</summary>
    public Action Removed { get; init; } = () => { };

    public void Opened(LeaseId lease)
    {
        lock (gate) node.Step(new DroneInput.SessionOpened(lease), now());
        _wake.Writer.TryWrite(true);
        changed();
    }

    /// <summary>The loop begins work that may hang. See <see cref="HangRule"/>.</summary>
    public void BeginTurn()
    {
        lock (gate) _turns.BeginTurn(now().Host);
    }

    public void EndTurn()
    {
        lock (gate) _turns.EndTurn(now().Host);
    }

    /// <summary>Writes the deadline for the shims. Returns true if a renewal of this process has set it.</summary>
    public bool StoreDeadline()
    {
        lock (_fileGate)
        {
            HostTime? deadline;
            bool isNeeded, isRenewed;
            lock (gate) (deadline, isNeeded, isRenewed) = (node.SessionDeadline, node.MayHaveUniquePods, node.IsRenewed);
            if (deadline is null) return false;
            if (isNeeded) file.Write(deadline.Value);
            else file.Shorten(deadline.Value);
            return isRenewed;
        }
    }

    /// <summary>Runs until cancelled. Renewals overlap, so a slow one delays no other.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        await using ITimer alarm = options.Clock.CreateTimer(
            _ => _wake.Writer.TryWrite(true), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        List<Task> renewals = [];
        try
        {
            while (await _wake.Reader.ReadAsync(cancellation))
            {
                renewals.RemoveAll(renewal => renewal.IsCompletedSuccessfully);
                if (renewals.Find(renewal => renewal.IsFaulted) is { } failed) await failed;
                (RenewRequest? due, LeaseId lease, TimeSpan pause) = Plan();
                alarm.Change(pause, Timeout.InfiniteTimeSpan);
                if (due is { } request) renewals.Add(RenewAsync(request, lease, cancellation));
            }
        }
        finally
        {
            await Task.WhenAll(renewals).IgnoreFailure();
        }
    }

    private (RenewRequest? Due, LeaseId Lease, TimeSpan Pause) Plan()
    {
        lock (gate)
        {
            DroneNow time = now();
            if (_turns.Hangs(time.Host, link.IsQueenSlow)) return (null, node.Session, DroneLimits.RenewEvery);
            node.Step(new DroneInput.Tick(), time);
            RenewRequest? due = node.TakeRenewal();
            if (node.RenewAt is not { } next) return (null, node.Session, Timeout.InfiniteTimeSpan);
            Invariant.Check(next > time.Host);
            return (due, node.Session, next - time.Host + TimeSpan.FromMilliseconds(1));
        }
    }

    private async Task RenewAsync(RenewRequest request, LeaseId lease, CancellationToken cancellation)
    {
        LinkAnswer<TimeSpan> answer = await link.RenewAsync(options.NodeName, lease, request.Sequence, cancellation);
        if (answer.Fate == LinkFate.Removed) Removed();
        if (!answer.Ok) return;
        Take(request, lease, answer.Value);
        changed();
    }

    private void Take(RenewRequest request, LeaseId lease, TimeSpan life)
    {
        lock (gate)
        {
            if (node.Session != lease) return;
            node.Step(life > TimeSpan.Zero ? new DroneInput.Renewed(request.Sequence, life) : new DroneInput.SessionLost(), now());
        }
        // At most one thread waits for a stalled disk. The loop or the next renewal stores a deadline that is skipped here.
        if (!_fileGate.TryEnter()) return;
        try
        {
            StoreDeadline();
        }
        finally
        {
            _fileGate.Exit();
        }
    }
}
