using System.Text;
using Hive.Drone.Contracts;
using Hive.Drone.Planning;
using Hive.Drone;
using Hive.Drone.Journal;
using Hive.Drone.Pods;
using Hive.Drone.Shell;
using Hive.Queen;
using Hive.Queen.Core;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Renewals;

/// <summary>
/// A drone without pods. Production's <see cref="DroneNode"/> decides when it renews and until when its
/// fenced pods may run. This class replaces the client and the API server between it and the cores.
/// </summary>
internal sealed class CallingDrone(string name, Timeline timeline, SimRandom random, Cluster cluster, Mutant mutant)
{
    public const long Seconds = 4;

    private readonly DroneNode _node = new(new NodeFacts(name, "10.0.0.1", "simulated"), new JournalState(), null, default);
    private readonly byte[] _key = Encoding.UTF8.GetBytes($"sessions/{name}");
    private readonly int _home = random.Below(cluster.Members.Count);
    private TimeSpan _nextOpening;

    public string Name => name;

    /// <summary>The drone sends nothing until then.</summary>
    public TimeSpan SilentUntil { get; set; }

    /// <summary>The lease on which <see cref="MayRunFencedPods"/> relies. None before the first renewal.</summary>
    public LeaseId Confirmed { get; private set; }

    public bool MayRunFencedPods => _node.SessionDeadline is { } deadline && deadline > Now.Host;

    public long Renewals { get; private set; }

    private DroneNow Now => new(new HostTime(timeline.Now.Ticks), default);

    private bool UsesSessions => mutant is not (Mutant.SessionsExpireByLogTime or Mutant.LateRenewalIsRefused);

    public void Step()
    {
        if (timeline.Now < SilentUntil) return;
        _node.Step(new DroneInput.Tick(), Now);
        if (_node.TakeRenewal() is { } renewal) Renew(new Call(_node.Session, renewal.Sequence));
        if (!_node.Session.IsNone || timeline.Now < _nextOpening) return;
        _nextOpening = timeline.Now + TimeSpan.FromSeconds(1);
        Open(cluster.Members[_home]);
    }

    private void Open(SimMember member)
    {
        if (!member.IsUp || member.IsPaused) return;
        if (member.Store!.Snapshot().Get(_key) is { } present)
        {
            _node.Step(new DroneInput.SessionOpened(present.Lease), Now);
            return;
        }
        var lease = new LeaseId((long)(random.Next() >> 1) | 1);
        var absent = new Comparison(CompareTarget.Mod, CompareResult.Equal, _key, Number: 0);
        var put = new TxnOperation([absent], [new PutOperation(_key, _key, lease)], []);
        bool opensSessions = UsesSessions && member.Core!.Level >= FormatLevel.Sessions;
        Propose(member, SessionOpening.Commands(opensSessions, lease, Seconds, put));
    }

    private static void Propose(SimMember member, Command[] commands) => member.Propose(commands[0], answer =>
    {
        if (answer.Code == QueenCode.Ok && commands.Length > 1) Propose(member, commands[1..]);
    });

    private void Renew(Call call)
    {
        if (call.IsAnswered || call.Asked == cluster.Members.Count || timeline.Now < SilentUntil) return;
        SimMember member = cluster.Members[(_home + call.Asked++) % cluster.Members.Count];
        timeline.After(member.IsUp ? QueenPatience.Longest : Way(), () => Renew(call));
        timeline.After(Way(), () =>
        {
            if (!member.IsUp) return;
            // The API server of an outdated member passes the renewal on, but refuses the drone.
            bool isRefused = member.Core!.Stall.IsOutdated && !member.IsPaused;
            TimeSpan late = timeline.Now + TimeSpan.FromMilliseconds(700);
            member.Ask(number => new QueenInput.Renew(number, call.Lease, UsesSessions), answer =>
            {
                if (isRefused) return;
                if (mutant == Mutant.LateRenewalIsRefused && timeline.Now > late) return;
                timeline.After(Way(), () => Take(call, answer));
            });
        });
    }

    private void Take(Call call, CoreAnswer answer)
    {
        if (answer.Code != QueenCode.Ok || call.Lease != _node.Session) return;
        call.IsAnswered = true;
        if (answer.TimeToLiveSeconds == 0)
        {
            _node.Step(new DroneInput.SessionLost(), Now);
            return;
        }
        _node.Step(new DroneInput.Renewed(call.Sequence, TimeSpan.FromSeconds(answer.TimeToLiveSeconds)), Now);
        if (MayRunFencedPods) Confirmed = call.Lease;
        Renewals++;
    }

    private TimeSpan Way() => random.Between(cluster.Network.Faults.Shortest, cluster.Network.Faults.Longest);

    private sealed record Call(LeaseId Lease, long Sequence)
    {
        public int Asked { get; set; }
        public bool IsAnswered { get; set; }
    }
}
