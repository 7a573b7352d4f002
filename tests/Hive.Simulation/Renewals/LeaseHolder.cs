using Hive.Queen;
using Hive.Queen.Core;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Renewals;

/// <summary>
/// A client of the etcd API that holds one lease. It renews the lease and asks for its time through any
/// member, and checks the promises. It gets a new lease when it has lost one.
/// </summary>
internal sealed class LeaseHolder(Timeline timeline, SimRandom random, Cluster cluster, Mutant mutant, long seconds)
{
    private const int CallsPerLife = 4;
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50);

    /// <summary>The time from a deadline until the lease is gone, in a cluster without faults.</summary>
    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(500);

    private Held? _held;
    private LogIndex _seen;
    private TimeSpan _nextCall;

    /// <summary>Whether a lease that was renewed once must last for as long as the client calls.</summary>
    public bool MustKeepLease { get; init; } = true;

    /// <summary>The client sends nothing until then.</summary>
    public TimeSpan SilentUntil { get; set; }

    public TimeSpan Life { get; } = TimeSpan.FromSeconds(seconds);

    public bool HasRenewedLease => _held is { IsRenewed: true };

    public long Renewals { get; private set; }

    private TimeSpan Now => timeline.Now;

    public void Start() => timeline.After(Look, () =>
    {
        Check();
        if (Now >= SilentUntil && Now >= _nextCall) Call();
        Start();
    });

    /// <summary>
    /// Stops for good. Each member must tell the time that is left, and the lease must end in time.
    /// The cluster must have no faults from now on.
    /// </summary>
    /// <returns>The time after which all this is checked.</returns>
    public TimeSpan Stop()
    {
        SilentUntil = TimeSpan.MaxValue;
        Held held = _held ?? throw Invariant.Fail("the client has no lease");
        timeline.After(Life / 2, () =>
        {
            foreach (SimMember member in cluster.Members.Where(member => member.IsUp)) AskTimeLeft(member, held, isExact: true);
        });
        timeline.After(Life + Lateness, () => Violation.Unless(_held is null, "silent-lease-ends", () => $"{held.Lease} at {Now}"));
        return Life + (2 * Lateness);
    }

    private void Call()
    {
        _nextCall = Now + (Life / CallsPerLife);
        SimMember[] running = [.. cluster.Members.Where(member => member.IsUp)];
        if (running.Length == 0) return;
        if (_held is not { } held)
        {
            Grant(cluster.Leader ?? random.Pick(running));
            return;
        }
        Renew(random.Pick(running), held);
        AskTimeLeft(random.Pick(running), held, isExact: false);
    }

    private void Grant(SimMember member)
    {
        var held = new Held(new LeaseId((long)(random.Next() >> 2) + 1)) { PromisedUntil = Now + Life };
        bool opensSessions = member.Core!.Level >= ClientSession.Level && mutant != Mutant.LeasesAreRenewedByLog;
        member.Propose(LeaseGranting.Command(opensSessions, held.Lease, seconds), answer =>
        {
            if (answer.Code != QueenCode.Ok || _held is not null || SilentUntil == TimeSpan.MaxValue) return;
            (_held, _nextCall) = (held, Now);
            if (answer.Applied!.Index > _seen) _seen = answer.Applied.Index;
        });
    }

    private void Renew(SimMember member, Held held)
    {
        TimeSpan until = Now + Life;
        member.Ask(number => new QueenInput.Renew(number, held.Lease), answer =>
        {
            if (answer.Code != QueenCode.Ok) return;
            if (answer.TimeToLiveSeconds == 0)
            {
                CheckEnd(held);
                return;
            }
            Violation.Unless(answer.TimeToLiveSeconds == seconds, "renewal-gives-full-time", () => $"{answer}");
            if (until > held.PromisedUntil) held.PromisedUntil = until;
            if (held != _held) CheckEnd(held);
            held.IsRenewed = true;
            Renewals++;
        });
    }

    private void AskTimeLeft(SimMember member, Held held, bool isExact)
    {
        if (member.Store!.Snapshot().FindLease(held.Lease) is not { IsClientSession: true }) return;
        TimeSpan promised = held.PromisedUntil;
        member.Ask(number => new QueenInput.TimeLeft(number, held.Lease), answer =>
        {
            if (answer.Code != QueenCode.Ok && !isExact) return;
            long left = answer.TimeToLiveSeconds;
            double least = Math.Floor((promised - Now).TotalSeconds);
            double most = isExact ? (promised + Lateness - Now).TotalSeconds : seconds;
            bool isRight = answer.Code == QueenCode.Ok && left >= least && left <= most;
            Violation.Unless(isRight, "time-to-live-is-right", () => $"member {member.Id}: {answer}, expected {least} to {most}");
        });
    }

    private void Check()
    {
        KeyValueStore? newest = cluster.Members.Select(member => member.Store).OfType<KeyValueStore>().MaxBy(store => store.AppliedIndex);
        if (_held is not { } held || newest is null || newest.AppliedIndex < _seen) return;
        _seen = newest.AppliedIndex.Next;
        if (newest.Snapshot().FindLease(held.Lease) is null) CheckEnd(held);
    }

    private void CheckEnd(Held held)
    {
        string Where() => $"{held.Lease} at {Now}, promised until {held.PromisedUntil}, after {cluster.Elections} elections";
        Violation.Unless(Now >= held.PromisedUntil, "lease-lasts-as-promised", Where);
        bool calls = SilentUntil != TimeSpan.MaxValue;
        Violation.Unless(!(MustKeepLease && held.IsRenewed && calls), "calling-client-keeps-lease", Where);
        if (held == _held) _held = null;
    }

    private sealed class Held(LeaseId lease)
    {
        public LeaseId Lease { get; } = lease;
        public TimeSpan PromisedUntil { get; set; }
        public bool IsRenewed { get; set; }
    }
}
