using Hive.Queen;
using Hive.Queen.Core;
using Hive.Simulation.Machines;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Queens;
using Hive.Simulation.Pods.Rollbacks;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.WholeMachines;

/// <summary>
/// Runs the API server and the controllers on one of the real members that lead. Their store has exactly
/// the entries of that member. A leader of another history or epoch serves only after a pause.
/// </summary>
internal sealed class ServingLeader : IConsensus
{
    private readonly PodsWorld _world;
    private readonly Cluster _cluster;
    private readonly IReadOnlyList<ControlMember> _controls;
    private readonly StateTree _tree;
    private readonly Dictionary<StateNode, Ancestry> _ancestries = [];
    private readonly List<Action<CoreAnswer>> _waiting = [];
    private StateNode _state;
    private Leadership? _leadership;
    private TimeSpan _servedUntil;

    public ServingLeader(PodsWorld world, Cluster cluster, IReadOnlyList<ControlMember> controls)
    {
        (_world, _cluster, _controls) = (world, cluster, controls);
        _tree = new StateTree(cluster);
        _state = _tree.Root;
        _ancestries[_state] = Ancestry.Empty;
        _tree.Applied += (member, state) =>
        {
            if (member == Member && state.Parent == _state) Follow(state);
        };
    }

    /// <summary>How often the drones got a leader that lacks acknowledged writes.</summary>
    public int Rollbacks { get; private set; }

    /// <summary>True if the owner has recovered a member that never had the claims, and real drones would follow it.</summary>
    public bool HasLostClaims
    {
        get
        {
            IEnumerable<SimMember> withoutClaims = _cluster.Members.Where(member => Leads(member) && !KnowsClaims(member));
            return withoutClaims.Any(member => Member is null || member.Core!.Raft.Epoch > Member.Core!.Raft.Epoch);
        }
    }

    public LogTime Now => Member?.Core!.Raft.Now.Log ?? _world.Log.Store.LastStamp.Log;

    /// <summary>Null while no process serves.</summary>
    private SimMember? Member =>
        _leadership is { } leadership && leadership.Member.Life == leadership.Life ? leadership.Member : null;

    public void Propose(Command command, Action<CoreAnswer> answered) => Call(answered, (member, done) => member.Propose(command, done));

    public void Ask(Func<ulong, QueenInput> request, Action<CoreAnswer> answered) =>
        Call(answered, (member, done) => member.Ask(request, done));

    /// <summary>Follows the elections of the members. Call it many times a second.</summary>
    public void Look()
    {
        SimMember? best = _cluster.Members.Where(Leads).Where(KnowsClaims).MaxBy(RankOf);
        if (_leadership is { } leadership && !IsHeldBy(leadership, best)) EndLeadership();
        if (_leadership is not null || best is null) return;

        List<StateNode>? laterStates = _tree.StateOf(best).PathFrom(_state);
        bool hasLostWrites = laterStates is null;
        bool isSameHistory = !hasLostWrites && best.Core!.Raft.Epoch == _world.Log.Epoch;
        _world.AreQueensAway = !isSameHistory && _world.Timeline.Now - _servedUntil < RollbackNemesis.RestoreTakes;
        if (_world.AreQueensAway) return;

        if (isSameHistory) laterStates!.ForEach(Follow);
        else Load(best, hasLostWrites);
        BeginLeadership(best);
    }

    /// <summary>From now on, the drones reach no leader whose history lacks the present claims.</summary>
    public void NoteClaims() => _state.HasClaims = true;

    private static bool Leads(SimMember member) =>
        member is { IsLeader: true, Address.Segment: 0 } && member.Store!.AppliedTerm == member.Core!.Raft.Term;

    private static bool IsHeldBy(Leadership leadership, SimMember? member) =>
        member == leadership.Member && member.Life == leadership.Life && member.Core!.Raft.Term == leadership.Term;

    private bool KnowsClaims(SimMember leader) => !_state.HasClaims || _tree.StateOf(leader).HasClaims;

    /// <summary>Drones prefer the latest epoch. Within it, they stay with the history that they know.</summary>
    private (long Epoch, bool HasOurWrites, Term Term) RankOf(SimMember leader) =>
        (leader.Core!.Raft.Epoch.Value, _tree.StateOf(leader).PathFrom(_state) is not null, leader.Core.Raft.Term);

    private void Call(Action<CoreAnswer> answered, Action<SimMember, Action<CoreAnswer>> send)
    {
        if (Member is not { } member)
        {
            answered(new CoreAnswer(0, QueenCode.NoLeader));
            return;
        }
        _waiting.Add(answered);
        send(member, answer =>
        {
            if (_waiting.Remove(answered)) answered(answer);
        });
    }

    private void Follow(StateNode next)
    {
        _world.Log.Follow(next.Entry, next.Command);
        _state = next;
        // A queen with the lost future can win a later election. Its writes are then the same ones as before.
        if (!_ancestries.TryAdd(next, _world.Rollbacks.Ancestry)) _world.Rollbacks.Ancestry = _ancestries[next];
    }

    private void Load(SimMember leader, bool hasLostWrites)
    {
        _state = _tree.StateOf(leader);
        StateNode known = _state;
        while (!_ancestries.ContainsKey(known)) known = known.Parent!;
        var copy = new StoreCopy(leader.Store!.Snapshot(), leader.Core!.Raft.Epoch, _ancestries[known]);
        _world.Note($"the drones reach member {leader.Id}: revision {copy.State.Revision} of epoch {copy.Epoch.Value}");
        _world.Rollbacks.ReplaceQueens(copy, copy.Open(), hasLostWrites);
        if (!hasLostWrites) return;
        Rollbacks++;
        _world.Replicas!.Evidence.NoteRestoreOfQueens(isAnnounced: false);
    }

    private void BeginLeadership(SimMember leader)
    {
        ControlMember control = _controls[(int)(leader.Id.Value % (ulong)_controls.Count)];
        _leadership = new Leadership(leader, leader.Life, leader.Core!.Raft.Term);
        _world.Note($"member {leader.Id} serves the drones in term {_leadership.Term}");
        _world.Log.FollowLeader(control);
        control.Elected(_leadership.Term);
    }

    private void EndLeadership()
    {
        _leadership = null;
        _servedUntil = _world.Timeline.Now;
        _world.Log.Leader!.Deposed();
        _world.Log.EndTerm();
        Action<CoreAnswer>[] unanswered = [.. _waiting];
        _waiting.Clear();
        foreach (Action<CoreAnswer> answered in unanswered) answered(new CoreAnswer(0, QueenCode.LeaderChanged));
    }

    /// <summary>One term of one process.</summary>
    private sealed record Leadership(SimMember Member, int Life, Term Term);
}
