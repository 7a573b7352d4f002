using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation;

/// <summary>
/// Takes data from one member: any of its files, any part of them, its whole folder or its whole
/// disk. It may also get an old copy of its folder. The README lists what no cluster can survive, and
/// what is therefore not injected.
/// </summary>
internal sealed class AmnesiaNemesis(Timeline timeline, Trace trace, SimRandom random, Cluster cluster, NetworkNemesis network)
{
    private const int BlockBytes = 4096;
    private static readonly TimeSpan LongestLag = TimeSpan.FromSeconds(1), LongestAway = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongestAnswers = TimeSpan.FromMilliseconds(400);

    private readonly SortedDictionary<MemberId, IReadOnlyList<(string, SimFile)>> _copies = [];

    /// <summary>Set when the faults end.</summary>
    public bool IsOver { get; set; }

    /// <summary>A member that another fault damages. It counts as one that has lost data.</summary>
    public Func<MemberId> Rotten { get; init; } = () => MemberId.None;

    public void Strike()
    {
        SimMember member = random.OneIn(3) && cluster.Leader is { } leader ? leader : random.Pick(cluster.Members);
        if (random.OneIn(4)) _copies[member.Id] = member.Disk.CopyFolder();
        else if (random.OneIn(4)) Forget(member);
        else if (random.OneIn(3)) ForgetNewTerm();
        else if (random.OneIn(4)) ReturnToLostFolder(member);
        else if (random.OneIn(4)) ReplaceMachine(random.OneIn(2) ? cluster.Members[0] : member);
        else if (random.OneIn(16)) DamageRoster(member);
        else ForgetWhatOthersLack(member);
    }

    /// <summary>
    /// The member loses its whole disk, and gets the folder of the keys from another member. At first
    /// it reaches no present member. Removed members that still run can reach it.
    /// </summary>
    public void ReplaceMachine(SimMember member)
    {
        if (cluster.Leader is not { } leader) return;
        MemberId[] present = [.. leader.Membership.Members.Select(other => other.Id)];
        SimMember[] donors = [.. leader.Membership.Voters.Select(id => cluster.Find(id)!)
            .Where(other => other != member && other.Disk.Files.Contains(SimDisk.RosterFile))
            .Where(other => other.Membership.Find(member.Id) is not null)];
        if (donors.Length == 0 || !Forget(member, [])) return;
        foreach (string name in member.Disk.Files) member.Disk.Lose(name);
        member.Disk.Put("pki/other" + Queen.Storage.Roster.Extension, random.Pick(donors).Disk[SimDisk.RosterFile]);
        network.Part([member.Id], present, random.Between(LongestLag, LongestAway));
        member.Start();
    }

    private void DamageRoster(SimMember member)
    {
        if (IsOver || !member.IsUp || !member.Remembers || member.HasDamage || !member.Disk.Files.Contains(SimDisk.RosterFile)) return;
        member.Disk.WriteBack();
        member.Crash();
        Damage(member.Disk, SimDisk.RosterFile);
        member.Start();
    }

    /// <summary>
    /// The member rebuilds itself in an empty folder, and then gets its earlier folder back. If it lost
    /// its mark too, its batch numbers began again, and the earlier folder has higher ones.
    /// </summary>
    private void ReturnToLostFolder(SimMember member)
    {
        if (IsOver || member.IsRetired || !IsOnlyLoss(member)) return;
        member.Crash();
        var earlier = member.Disk.CopyFolder();
        Forget(member, []);
        if (!random.OneIn(3)) member.Disk.Lose(SimDisk.MarkFile);
        member.Start();
        timeline.After(random.Between(LongestAnswers, LongestLag), () => ForgetWhatOthersLack(member, earlier));
    }

    /// <summary>
    /// Some members lag, so that the victim belongs to a bare majority. When it has lost its data, the
    /// rest of that majority is away, and the members that lagged are back.
    /// </summary>
    private void ForgetWhatOthersLack(SimMember victim, IReadOnlyList<(string, SimFile)>? folder = null)
    {
        if (cluster.Leader is not { } leader) return;
        var voters = leader.Membership.Voters;
        List<MemberId> others = [.. voters.Where(id => id != victim.Id && id != leader.Id)];
        while (others.Count > (voters.Length - 1) / 2) others.RemoveAt(random.Below(others.Count));
        MemberId[] holders = [.. voters.Except(others)];
        TimeSpan lag = random.Between(TimeSpan.FromMilliseconds(20), LongestLag);
        network.Part(holders, others, lag);
        timeline.After(lag, () =>
        {
            if (!(folder is null ? Forget(victim) : Forget(victim, folder))) return;
            MemberId[] away = [.. holders.Where(id => id != victim.Id)];
            victim.Start();
            // Either side may be the one that the victim meets first, or all may answer it before they go away.
            void Leave() => network.Part(random.OneIn(4) ? others : away, [.. voters], random.Between(TimeSpan.Zero, LongestAway));
            if (random.OneIn(2))
            {
                Leave();
                return;
            }
            network.LetBackIn();
            foreach (SimMember restarted in away.Select(id => cluster.Find(id)!))
            {
                restarted.Crash();
                restarted.Start();
            }
            timeline.After(random.Between(TimeSpan.Zero, LongestAnswers), Leave);
        });
    }

    /// <summary>
    /// The leader is paused, and the others go on in a new term. One of them forgets that term, and
    /// then meets only the old leader and as many others as that needs for a majority.
    /// </summary>
    private void ForgetNewTerm()
    {
        if (cluster.Leader is not { } leader) return;
        var voters = leader.Membership.Voters;
        List<MemberId> others = [.. voters.Where(id => id != leader.Id)];
        if (others.Count < 2) return;
        List<MemberId> old = [leader.Id];
        while (old.Count < voters.Length / 2) old.Add(TakeAny(others));
        SimMember victim = cluster.Find(TakeAny(others))!;
        TimeSpan pause = random.Between(LongestAnswers, LongestLag);
        network.Part(old, [.. voters], pause);
        foreach (MemberId id in old) cluster.Find(id)!.Pause(pause);
        timeline.After(pause, () =>
        {
            if (!Forget(victim)) return;
            victim.Start();
            network.Part(others, [.. voters], random.Between(LongestLag, LongestAway));
        });
    }

    private MemberId TakeAny(List<MemberId> members)
    {
        MemberId taken = random.Pick(members);
        members.Remove(taken);
        return taken;
    }

    private bool Forget(SimMember member)
    {
        if (IsOver || member.IsRetired || !IsOnlyLoss(member)) return false;
        // The process is killed. After a power cut the mark may lack the last writes, and only the loss of all can be found.
        bool isAll = random.OneIn(3) || !member.IsUp;
        if (!isAll) member.Disk.WriteBack();
        member.Crash();
        member.Remembers = false;
        bool losesMark = random.OneIn(3);
        if (isAll) LoseFolder(member.Disk);
        else if (!losesMark && random.OneIn(3) && _copies.TryGetValue(member.Id, out var copy)) member.Disk.Restore(copy);
        else for (int files = random.Between(1, 4); files > 0; files--) Damage(member.Disk);
        if (losesMark && member.Disk.Files.Contains(SimDisk.MarkFile)) Damage(member.Disk, SimDisk.MarkFile);
        trace.Event("amnesia", member.Id.Value, isAll ? 1u : 0, losesMark ? 1u : 0);
        return true;
    }

    /// <summary>Replaces the member's folder, and leaves its mark.</summary>
    private bool Forget(SimMember member, IReadOnlyList<(string, SimFile)> folder)
    {
        if (IsOver || member.IsRetired || !IsOnlyLoss(member)) return false;
        member.Crash();
        member.Remembers = false;
        member.Disk.Restore(folder);
        trace.Event("amnesia", member.Id.Value, folder.Count == 0 ? 1u : 0, 0);
        return true;
    }

    /// <summary>True if every other member has its data, and every membership has a majority without this one.</summary>
    private bool IsOnlyLoss(SimMember member)
    {
        List<Membership> inForce = cluster.MembershipsInForce();
        bool IsHurt(SimMember other) => !other.Remembers || other.HasDamage || other.Id == Rotten();
        return !cluster.Members.Any(other => other != member && IsHurt(other) && inForce.Any(m => m.Find(other.Id) is not null))
            && inForce.All(m => m.Quorum.Tally(id => id != member.Id) == VoteOutcome.Won);
    }

    private static void LoseFolder(SimDisk disk) => disk.Restore([]);

    /// <summary>Prefers the last segment, whose end is the most dangerous place.</summary>
    private void Damage(SimDisk disk)
    {
        string[] files = [.. disk.Folder];
        if (files.Length == 0) return;
        string? last = files.LastOrDefault(name => name.EndsWith(".seg", StringComparison.Ordinal));
        Damage(disk, last is not null && random.OneIn(2) ? last : random.Pick(files));
    }

    private void Damage(SimDisk disk, string name)
    {
        SimFile file = disk[name];
        int used = file.Used;
        switch (used == 0 ? 0 : random.Below(4))
        {
            case 0:
                disk.Lose(name);
                break;
            case 1:
                file.Truncate(random.Below(used));
                break;
            case 2:
                file.Spoil(random, random.Below(used), random.Between(1, BlockBytes));
                break;
            default:
                file.Spoil(random, (used - 1) / BlockBytes * BlockBytes, BlockBytes);
                break;
        }
    }
}
