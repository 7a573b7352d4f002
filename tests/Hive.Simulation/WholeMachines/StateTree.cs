using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Store;

namespace Hive.Simulation.WholeMachines;

/// <summary>A state that some member has had, and the entry that has led to it.</summary>
internal sealed class StateNode(StateNode? parent, Entry? entry, byte[] command)
{
    public StateNode? Parent => parent;

    public Entry Entry => entry ?? throw Invariant.Fail("the empty store has no entry");

    public LogIndex Index => entry?.Index ?? LogIndex.Zero;

    public byte[] Command => command;

    /// <summary>True if this state or an earlier one has had the database's claims.</summary>
    public bool HasClaims { get; set; } = parent?.HasClaims == true;

    /// <summary>Returns the states after an earlier one, up to this one. Returns null if this one does not descend from it.</summary>
    public List<StateNode>? PathFrom(StateNode earlier)
    {
        List<StateNode> path = [];
        for (StateNode node = this; node != earlier; node = node.Parent!)
        {
            if (node.Index <= earlier.Index) return null;
            path.Add(node);
        }
        path.Reverse();
        return path;
    }
}

/// <summary>Knows what the state of each member descends from. No queen or drone sees this.</summary>
internal sealed class StateTree
{
    private readonly Dictionary<(LogIndex, Term, Stamp, StateDigest), StateNode> _nodes = [];
    private readonly Dictionary<SimMember, StateNode> _stateOf = [];

    public StateTree(Cluster cluster)
    {
        foreach (SimMember member in cluster.Members.Where(member => member.IsUp)) Opened(member);
        cluster.CameUp += Opened;
        cluster.Installed += Opened;
        cluster.ForkWatcher += Apply;
    }

    /// <summary>Raised when a member has applied an entry.</summary>
    public event Action<SimMember, StateNode>? Applied;

    /// <summary>The empty store.</summary>
    public StateNode Root { get; } = new(parent: null, entry: null, command: []);

    public StateNode StateOf(SimMember member) => _stateOf[member];

    private static (LogIndex, Term, Stamp, StateDigest) KeyOf(KeyValueStore store) =>
        (store.AppliedIndex, store.AppliedTerm, store.LastStamp, store.Digest);

    private void Opened(SimMember member) =>
        _stateOf[member] = member.Store!.AppliedIndex == LogIndex.Zero ? Root : _nodes[KeyOf(member.Store)];

    private void Apply(SimMember member, Entry entry, ReadOnlyMemory<byte> command)
    {
        if (!_nodes.TryGetValue(KeyOf(member.Store!), out StateNode? node))
        {
            node = new StateNode(_stateOf[member], entry, command.ToArray());
            _nodes.Add(KeyOf(member.Store!), node);
        }
        _stateOf[member] = node;
        Applied?.Invoke(member, node);
    }
}
