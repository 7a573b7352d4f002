using System.Collections.Immutable;
using Hive.Raft;

namespace Hive.Queen.Moves;

/// <summary>A member has no leader, and addresses differ from those in its log.</summary>
/// <param name="Listens">This member's address now.</param>
/// <param name="Recorded">Its address in its log.</param>
/// <param name="Missing">The members whose consent is missing. Empty if a majority has not moved.</param>
internal sealed record MoveWait(string Listens, string? Recorded, ImmutableArray<MemberId> Missing);

/// <summary>
/// The part of a member that hears no leader. It calls the others, so that a leader can move it. If
/// no majority is left at the old addresses, it collects the consent of the others to the new ones.
/// </summary>
/// <param name="configured">The normalized addresses of this machine's cluster file.</param>
internal sealed class LeaderSearch(
    RaftNode raft, MoveLimits limits, Callers callers, ImmutableSortedDictionary<MemberId, string> configured, QueenMutant mutant)
{
    private RelocationPlan? _plan;

    public MoveWait? Wait { get; private set; }

    public bool ConsentsTo(ulong plan) => _plan?.Matches(plan) == true;

    /// <summary>Called once for each period of probes.</summary>
    /// <param name="silence">The ticks since this member last heard a leader.</param>
    public void Step(long now, long silence)
    {
        if (silence > limits.ProbeTicks) CallAll();
        _plan = silence >= limits.SilenceTicks ? MakePlan(now) : null;
        if (_plan is not { IsNeeded: true } plan)
        {
            raft.Relocate(null);
            Wait = _plan is null ? null : Describe([]);
            return;
        }
        ImmutableArray<MemberId> missing = AskForConsent(plan, now);
        raft.Relocate(missing.IsEmpty ? plan.Addresses : null);
        Wait = missing.IsEmpty ? null : Describe(missing);
    }

    private void CallAll()
    {
        IEnumerable<(MemberId, string?)> recorded = raft.Reach.Select(member => (member.Id, PeerAddressCodec.AddressOf(member)));
        IEnumerable<(MemberId, string?)> named = configured.Select(pair => (pair.Key, (string?)pair.Value));
        foreach ((MemberId member, string? address) in recorded.Union(named))
        {
            if (member != raft.Self && address is not null) new AddressProbe(AddressProbe.NoPlan).Send(raft, member, address);
        }
    }

    /// <summary>Asks all other members, and returns those that have not consented lately.</summary>
    private ImmutableArray<MemberId> AskForConsent(RelocationPlan plan, long now)
    {
        var missing = ImmutableArray.CreateBuilder<MemberId>();
        foreach ((MemberId member, string address) in plan.Addresses.Remove(raft.Self))
        {
            new AddressProbe(plan.Digest).Send(raft, member, address);
            if (IsSpared(member, plan)) continue;
            (ulong accepted, long tick) = callers.Find(member, address)?.Consent ?? default;
            if (accepted != plan.Digest || now - tick > limits.RecentTicks) missing.Add(member);
        }
        return missing.ToImmutable();
    }

    /// <summary>
    /// A learner must consent, because an old machine may have promoted it. One that has never announced
    /// itself cannot consent, and is spared. It then adds no risk, unless half of the voters still run at
    /// their old addresses. Only an operator can rule that out, so a partner that is merely guessed needs all.
    /// </summary>
    private bool IsSpared(MemberId id, RelocationPlan plan)
    {
        Member member = raft.Reach.First(one => one.Id == id);
        bool hasNeverRun = !member.Votes && MemberAttributes.Decode(member.Attributes).Entries == 0;
        bool IsGuessed(Member voter) => configured.GetValueOrDefault(voter.Id) != plan.Addresses[voter.Id];
        bool guessesPartner = TakesAnyPartner(raft.Reach) && raft.Reach.Any(one => one.Votes && IsGuessed(one));
        return hasNeverRun && !guessesPartner && mutant != QueenMutant.UnstartedMemberMustConsent;
    }

    /// <summary>Of two voters, the one that stays is in every quorum. It can take its partner at any address.</summary>
    private bool TakesAnyPartner(ImmutableArray<Member> members) => members.Count(member => member.Votes) == 2 && !HasMoved;

    private RelocationPlan? MakePlan(long now)
    {
        ImmutableArray<Member> members = raft.Reach;
        if (members.All(member => member.Id != raft.Self)) return null;
        if (members.Any(member => PeerAddressCodec.AddressOf(member) is null)) return null;
        bool takesAnyPartner = TakesAnyPartner(members);
        return new RelocationPlan(members, member => Expected(member, takesAnyPartner, now));
    }

    /// <summary>The cluster file decides. It may lack the members that joined later, so these are expected where they call from.</summary>
    private string Expected(Member member, bool prefersCaller, long now)
    {
        string recorded = PeerAddressCodec.AddressOf(member)!;
        string? named = configured.GetValueOrDefault(member.Id);
        // Among several machines, each member must come to choose the same one, and one that consents.
        string? calling = callers.Of(member.Id)
            .Where(caller => now - caller.LastHeard <= limits.RecentTicks)
            .OrderBy(caller => caller.Origin != recorded)
            .ThenBy(caller => Math.Max(caller.LastObjection, now - limits.CallerTicks))
            .ThenBy(caller => caller.Origin, StringComparer.Ordinal)
            .FirstOrDefault()?.Origin;
        return (prefersCaller ? calling ?? named : named ?? calling) ?? recorded;
    }

    private bool HasMoved => Recorded != configured[raft.Self];

    private string? Recorded => raft.Reach.Where(member => member.Id == raft.Self).Select(PeerAddressCodec.AddressOf).FirstOrDefault();

    private MoveWait? Describe(ImmutableArray<MemberId> missing) =>
        HasMoved || !missing.IsEmpty ? new MoveWait(configured[raft.Self], Recorded, missing) : null;
}
