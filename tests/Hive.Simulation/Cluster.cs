using Hive.Journal;
using Hive.Queen;
using Hive.Queen.Core;
using Hive.Raft;
using Hive.Simulation.Checkers;
using Hive.Simulation.Machines;
using Hive.Simulation.Moves;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation;

/// <summary>The machines of one run, their network, and the checkers.</summary>
internal sealed class Cluster : IMemberWatcher
{
    private readonly SortedDictionary<MemberId, SimMember> _byId = [];
    private readonly List<SimMember> _members = [];
    private readonly HashSet<MemberId> _newlyElected = [];
    private readonly SimRandom _random;
    private readonly MemberWorld _world;
    private readonly QueensPlan _plan;
    private readonly CommittedLog _committed;
    private readonly ConsensusChecker _consensus;
    private readonly Membership _genesis;

    public Cluster(Timeline timeline, Trace trace, SimRandom random, QueensPlan plan, Mutant mutant, CommittedLog committed)
    {
        (_random, _plan, _committed) = (random, plan, committed);
        _consensus = new ConsensusChecker(committed);
        Network = new SimNetwork(timeline, trace, random.Fork(), Find, FindAt)
        {
            Encodes = plan.Encodes,
            Faults = plan.Network,
            Mutant = mutant,
        };
        var limits = new QueenLimits
        {
            SnapshotEntries = plan.SnapshotEntries,
            TrailingEntries = plan.TrailingEntries,
            Moves = MovesPlan.Limits,
            Mutant = Mutations.InQueen(mutant),
        };
        var journal = new JournalLimits { SegmentBytes = 16 * 1024, SnapshotChunkBytes = 4 * 1024, Mutant = Mutations.InJournal(mutant) };
        var raft = new RaftLimits
        {
            AppendBytes = plan.AppendBytes,
            InflightMessages = plan.InflightMessages,
            CacheBytes = plan.CacheBytes,
        };
        _world = new MemberWorld(timeline, trace, Network.Send, this, limits, journal, raft, mutant);
        _genesis = Genesis(plan);
        for (int i = 0; i < plan.Members + plan.Learners; i++) Add(_genesis, isKnownToBeNew: false);
    }

    public SimNetwork Network { get; }

    /// <summary>All machines that ever existed, the oldest first.</summary>
    public IReadOnlyList<SimMember> Members => _members;

    /// <summary>The member with the highest term that believes that it is the leader.</summary>
    public SimMember? Leader
    {
        get
        {
            SimMember? newest = null;
            foreach (var member in _members)
                if (member.IsLeader && (newest is null || member.Core!.Raft.Term > newest.Core!.Raft.Term)) newest = member;
            return newest;
        }
    }

    /// <summary>If set, machines may go back in time. It then gets the applied entries in place of the checkers of one log.</summary>
    public Action<SimMember, Entry, ReadOnlyMemory<byte>>? ForkWatcher { get; set; }

    bool IMemberWatcher.AllowsForks => ForkWatcher is not null;

    /// <summary>Called when a member has started.</summary>
    public event Action<SimMember>? CameUp;

    /// <summary>Called when a member has replaced its state by the leader's snapshot.</summary>
    public event Action<SimMember>? Installed;

    /// <summary>Called when a member was elected.</summary>
    public event Action<SimMember>? Elected;

    /// <summary>Called when a leader knows that the first entries of its term are committed.</summary>
    public event Action<SimMember>? FirstCommitted;

    public int Elections => _consensus.Elections;

    /// <summary>The number of addresses that leaders have changed.</summary>
    public int Moves { get; private set; }

    /// <summary>Called when a leader changes the address of a member, with the member as it was before.</summary>
    public event Action<SimMember, Member>? MoveBegan;

    /// <summary>The first machine of a member.</summary>
    public SimMember? Find(MemberId id) => _byId.GetValueOrDefault(id);

    /// <summary>The machine that runs a member at its address.</summary>
    public SimMember? FindAt(Member member) => FindAt(member.Id, PeerAddressCodec.AddressOf(member));

    private SimMember? FindAt(MemberId id, string? address)
    {
        foreach (SimMember machine in _members)
        {
            if (machine.Id == id && machine.Address.Reached == address) return machine;
        }
        return null;
    }

    /// <summary>Creates a machine with the disk and the addresses of another one, and leaves it off.</summary>
    public SimMember AddCopy(SimMember source)
    {
        SimMember copy = Create(source.Id, source.Genesis, isKnownToBeNew: false);
        foreach (string name in source.Disk.Files) copy.Disk.Put(name, source.Disk[name]);
        (copy.Address.Reached, copy.Address.Claimed) = (source.Address.Reached, source.Address.Claimed);
        copy.Address.ClusterFile = source.Address.ClusterFile is { } file ? new(file) : null;
        return copy;
    }

    /// <summary>Creates a machine for a new member, which has no data yet.</summary>
    /// <param name="isKnownToBeNew">The machine need not find out whether it has had data before.</param>
    public MemberId AddMember(bool isKnownToBeNew) => Add(Membership.Empty, isKnownToBeNew).Id;

    /// <summary>Whether this entry was applied on any member.</summary>
    public bool IsCommitted(EntryId id) => id.Index <= _committed.LastIndex && id.Index.Value > 0
        && _committed.Entries[(int)id.Index.Value - 1].Entry.Term == id.Term;

    /// <summary>Whether the entry applied at this index changed the membership.</summary>
    public bool ChangesMembership(LogIndex index) => _committed.Entries[(int)index.Value - 1].Entry.Kind == EntryKind.Membership;

    /// <summary>The newest membership that any member has applied.</summary>
    public Membership CommittedMembership()
    {
        for (int i = _committed.Entries.Count - 1; i >= 0; i--)
        {
            var entry = _committed.Entries[i].Entry;
            if (entry.Kind == EntryKind.Membership && RaftCodec.TryReadMembership(entry.Payload, out var membership)) return membership;
        }
        return _genesis;
    }

    /// <summary>
    /// All memberships that a member may use: the newest applied one, and the one in the log of
    /// each of its members, except for those without any.
    /// </summary>
    public List<Membership> MembershipsInForce()
    {
        var committed = CommittedMembership();
        return [committed, .. committed.Members.Select(m => Find(m.Id)!.Membership).Where(m => m.Members.Length > 0)];
    }

    /// <summary>
    /// Members make known what they can apply, as production members do: the leader does it for them. A machine that was added is known by the attributes that it came with.
    /// </summary>
    public void MakeVersionsKnown()
    {
        if (Leader is { } leader) MakeVersionsKnown(leader);
    }

    public void MakeVersionsKnown(SimMember leader)
    {
        if (_plan.Versions == Versions.Old) return;
        foreach (var known in leader.Core!.Raft.Membership.Members)
        {
            if (Find(known.Id)!.IsRetired) continue;
            var says = Find(known.Id)!.Attributes;
            if (MemberAttributes.Decode(known.Attributes).Entries == MemberAttributes.Decode(says).Entries) continue;
            leader.Put(new QueenInput.ChangeMembership(0, MembershipChange.Of(new SetAttributes(known.Id, says))));
            return;
        }
    }

    private static string FirstAddressOf(ulong id) => $"first-{id}:2380";

    private static ReadOnlyMemory<byte> Current(QueensPlan plan, int id) => (MemberAttributes.None with
    {
        PeerUrls = plan.Addressing == Addressing.None ? [] : [FirstAddressOf((ulong)id)],
        Entries = MemberAttributes.NewestEntries,
    }).Encode();

    private static Membership Genesis(QueensPlan plan)
    {
        var members = new List<Member>();
        for (int i = 1; i <= plan.Members + plan.Learners; i++)
            members.Add(new Member(new MemberId((ulong)i), i <= plan.Members ? MemberKind.Voter : MemberKind.Learner, false,
                plan.Versions == Versions.New ? Current(plan, i) : default));
        return Membership.TryCreate(members, out var genesis) ? genesis : throw Invariant.Fail($"{plan} is no membership");
    }

    private SimMember Add(Membership genesis, bool isKnownToBeNew)
    {
        SimMember member = Create(new MemberId((ulong)_byId.Count + 1), genesis, isKnownToBeNew);
        _byId.Add(member.Id, member);
        if (_plan.Addressing != Addressing.None) GiveFirstAddress(member);
        member.Start();
        return member;
    }

    private void GiveFirstAddress(SimMember member)
    {
        string address = FirstAddressOf(member.Id.Value);
        (member.Address.Reached, member.Address.Claimed) = (address, address);
        if (_plan.Addressing != Addressing.ClusterFiles) return;
        member.Address.ClusterFile = new(CommittedMembership().Members.ToDictionary(m => m.Id, m => PeerAddressCodec.AddressOf(m)!))
        {
            [member.Id] = address,
        };
    }

    private SimMember Create(MemberId id, Membership genesis, bool isKnownToBeNew)
    {
        int clock = _plan.Faults.HasFlag(Faults.Drift) ? _random.Between(MemberClock.Slowest, MemberClock.Fastest + 1) : MemberClock.Right;
        var member = new SimMember(_world, id, genesis, _random.Fork(), clock)
        {
            CrashPointsPerMille = _plan.CrashPointsPerMille,
            Leases = _plan.Leases,
            HeldUpOnceIn = _plan.Faults.HasFlag(Faults.Pause) ? 5000 : 0,
            IsKnownToBeNew = isKnownToBeNew,
            Level = _plan.Versions switch
            {
                Versions.Old => FormatLevel.First,
                Versions.Mixed when !genesis.Members.IsEmpty => _random.Pick(Enum.GetValues<FormatLevel>()),
                _ => FormatTable.Newest,
            },
            IsUpgraded = _plan.Versions == Versions.Mixed,
        };
        _members.Add(member);
        return member;
    }

    void IMemberWatcher.Started(SimMember member)
    {
        _committed.Started(member);
        CameUp?.Invoke(member);
    }

    void IMemberWatcher.Crashed(SimMember member) => Network.Dropped(member.Id, _members);

    void IMemberWatcher.MembershipChanges(SimMember member, Membership next)
    {
        if (_world.Trace.Prints) _world.Trace.Note(member.Id.Value, $"membership {next}{member.Address.Describe(next)}");
        if (!member.IsLeader) return;
        foreach (Member before in member.Membership.Members)
        {
            if (next.Find(before.Id) is not { } after || PeerAddressCodec.AddressOf(after) == PeerAddressCodec.AddressOf(before)) continue;
            Moves++;
            MoveBegan?.Invoke(member, before);
        }
    }

    void IMemberWatcher.Ready(SimMember member, Ready ready)
    {
        if (ForkWatcher is null) _consensus.Ready(member, ready);
        TellOfLeaders(member, ready);
        bool votes = ready.SendAfterPersist.Any(m => m is VoteResponse { Granted: true });
        // A crash does the most harm just after a member made a promise.
        if (!votes || member.CrashPointsPerMille == 0 || !_random.OneIn(4)) return;
        // A crash that is planned before the faults end must not happen after it, because no fault would restart the member
        // (seed 1000013).
        member.Later(TimeSpan.FromMicroseconds(_random.Between(500, 4000)), () => { if (member.CrashPointsPerMille > 0) member.Crash(); });
    }

    private void TellOfLeaders(SimMember member, Ready ready)
    {
        if (!member.IsLeader) return;
        if (ready.SoftState is { Role: RaftRole.Leader })
        {
            _newlyElected.Add(member.Id);
            Elected?.Invoke(member);
        }
        if (!ready.Committed.IsEmpty && _newlyElected.Remove(member.Id)) FirstCommitted?.Invoke(member);
    }

    void IMemberWatcher.Applied(SimMember member, Entry entry, ProposalHeader header, ReadOnlyMemory<byte> command, ApplyResult result)
    {
        if (ForkWatcher is { } watcher) watcher(member, entry, command);
        else _committed.Applied(member, entry, header, command, result);
    }

    void IMemberWatcher.Batched(ProposalHeader batch, IReadOnlyList<ProposalHeader> proposals) => _committed.Batched(batch, proposals);

    void IMemberWatcher.Installed(SimMember member, LogIndex index)
    {
        if (ForkWatcher is null) _committed.Installed(member, index);
        Installed?.Invoke(member);
    }
}
