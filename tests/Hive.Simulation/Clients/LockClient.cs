using System.Text;
using Hive.Queen;
using Hive.Queen.Core;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Clients;

/// <summary>
/// Takes a lock with a lease and renews it for some time. Then it lets the lease expire, or dies.
/// </summary>
internal sealed class LockClient(ClientWorld world, SimRandom random, string name)
{
    public static readonly byte[] LockKey = "lock"u8.ToArray();
    private const long TimeToLiveSeconds = 2;

    // Clocks in these runs are wrong by at most a tenth, so a careful holder subtracts more than that.
    private static readonly TimeSpan Trust = TimeSpan.FromSeconds(TimeToLiveSeconds) * 0.85;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(9);

    private long _step;
    private LeaseId _lease;
    private int _renewalsLeft;

    public bool Stopped { get; set; }

    public void Start() => Soon(Grant);

    private void Soon(Action next)
    {
        long step = ++_step;
        world.Timeline.After(random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(600)), () =>
        {
            if (step == _step && !Stopped) next();
        });
    }

    /// <summary>
    /// Sends a request to a member and continues with the answer, or with "unknown" after a
    /// time-out.
    /// </summary>
    private void Ask(Action<SimMember, Action<CoreAnswer>> request, Action<CoreAnswer> answered)
    {
        if (world.PickMember(random) is not { } member)
        {
            Soon(Grant);
            return;
        }
        long step = ++_step;
        world.Timeline.After(Timeout, () => { if (step == _step) Soon(Grant); });
        request(member, answer => { if (step == _step) answered(answer); });
    }

    private void Grant()
    {
        _lease = new LeaseId((long)(random.Next() >> 2) + 1);
        // The other leases become sessions with their first renewal, as long ones do.
        bool isShort = random.OneIn(2);
        LeaseGrantCommand GrantAt(SimMember member) =>
            LeaseGranting.Command(isShort && member.Core!.Level >= ClientSession.Level, _lease, TimeToLiveSeconds);
        Ask((member, done) => member.Propose(GrantAt(member), done), answer =>
        {
            if (answer.Code == QueenCode.Ok) Acquire();
            else Soon(Grant);
        });
    }

    private void Acquire()
    {
        var free = new Comparison(CompareTarget.Create, CompareResult.Equal, LockKey);
        var take = new PutOperation(LockKey, Encoding.UTF8.GetBytes(name), _lease);
        Ask((member, done) => member.Propose(new MutateCommand(new TxnOperation([free], [take], [])), done), answer =>
        {
            if (answer.Applied?.Result is not TxnResult { Succeeded: true })
            {
                Soon(random.OneIn(4) ? Grant : Acquire);
                return;
            }
            // The lease may have been granted long before. So the client trusts it only after a renewal that it requested after it
            // had seen the lock.
            _renewalsLeft = random.Below(random.OneIn(3) ? 40 : 8);
            Renew();
        });
    }

    private void Renew()
    {
        var asked = world.Timeline.Now;
        Ask((member, done) => member.Ask(number => new QueenInput.Renew(number, _lease), done), answer =>
        {
            if (answer.Code != QueenCode.Ok || answer.TimeToLiveSeconds == 0)
            {
                Soon(Grant);
                return;
            }
            world.Locks.Believes(name, asked + Trust);
            if (_renewalsLeft-- > 0) Soon(Renew);
            else Soon(Grant);
        });
    }
}
