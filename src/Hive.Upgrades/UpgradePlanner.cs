namespace Hive.Upgrades;

/// <summary>Decides which machine does what next. Each method gets the record and returns the next one.</summary>
public static class UpgradePlanner
{
    /// <summary>Makes a new plan, or joins the running upgrade. Returns null if that has other programs.</summary>
    public static UpgradeRecord? Plan(UpgradeRecord? present, UpgradeWish wish, string attempt, int level)
    {
        if (present is { Phase: UpgradePhase.Running })
        {
            // Continuing an upgrade needs no confirmation, so the machines that the confirmed plan skips stay skipped.
            UpgradeWish joined = wish with { Skipped = [.. present.Wish.Skipped.Union(wish.Skipped)] };
            return present.Wish.Programs.All(wish.Programs.Contains) ? present with { Wish = joined } : null;
        }
        var plan = new UpgradeRecord(attempt, UpgradePhase.Planned, wish, level, []);
        if (present is null || !present.IsUnfinished()) return plan;
        return plan with { Level = present.Level, Backup = present.Backup, Problem = present.Problem };
    }

    public static UpgradeRecord Start(UpgradeRecord record, string backup) => record.Phase == UpgradePhase.Planned
        ? record with { Phase = UpgradePhase.Running, Backup = record.Backup ?? backup, Problem = null }
        : record;

    /// <summary>Stops an upgrade, or withdraws a plan.</summary>
    public static UpgradeRecord Stop(UpgradeRecord record, string problem) => record.Phase == UpgradePhase.Ended
        ? record
        : record with { Phase = record.IsUnfinished() ? UpgradePhase.Stopped : UpgradePhase.Ended, Problem = record.Problem ?? problem };

    public static UpgradeRecord Abandon(UpgradeRecord record) =>
        record with { Phase = UpgradePhase.Ended, Problem = "an administrator has abandoned it" };

    /// <summary>Notes a report. A failed machine stops the upgrade.</summary>
    public static UpgradeRecord Hear(UpgradeRecord record, MachineReport report)
    {
        // A trial outlasts its attempt, and the next attempt must wait for it.
        if (report.Attempt != record.Attempt && report.Stage != SwitchStage.Switching) return record;
        MachineEntry? known = record.MachineOf(report.Members[0]);
        bool displacesQueen = known is not null && known.Report.Members[0].IsQueen && !report.Members[0].IsQueen;
        if (displacesQueen) return record;
        bool isSameTicket = known?.Report.Ticket == report.Ticket;
        if (isSameTicket && report.Stage < known!.Report.Stage) return record;
        var entry = new MachineEntry(report, isSameTicket ? known!.Goal : SwitchStage.Idle);
        IEnumerable<MachineEntry> others = record.Machines.Where(one => !one.Report.Members.Intersect(report.Members).Any());
        record = record with { Machines = [.. others.Append(entry).OrderBy(one => $"{one.Report}", StringComparer.Ordinal)] };
        bool stops = report.Stage == SwitchStage.Failed && record.Phase == UpgradePhase.Running && !record.Skips(report.Members[0]);
        return stops ? Stop(record, $"{report}: {report.Problem}") : record;
    }

    /// <summary>The cluster's health is checked again here, because a machine may fetch its order much later.</summary>
    public static MachineOrder OrderFor(UpgradeRecord record, MachineReport report, IReadOnlyList<MemberHealth> members)
    {
        bool takesPart = record.Phase == UpgradePhase.Running && !record.Skips(report.Members[0]);
        if (!takesPart || record.MachineOf(report.Members[0]) is not { } entry) return new(record.Attempt);
        bool mustWait = entry.Goal == SwitchStage.Done
            && (Obstacles(record, members).Any() || (QueenOnTrial(record, members) ?? MajorityRisk(report, members)) is not null);
        return new(record.Attempt, entry.Report.Ticket, mustWait ? SwitchStage.Prepared : entry.Goal,
            record.Wish.ProgramFor(report.Architecture), record.Wish.Times, record.Level)
        {
            Ignored = record.Wish.Ignored,
        };
    }

    /// <summary>Gives the next orders. All machines fetch and try the program before the first one switches.</summary>
    public static UpgradeView Advance(UpgradeRecord record, IReadOnlyList<MemberHealth> members)
    {
        if (record.Phase != UpgradePhase.Running) return new(record, members);
        MachineEntry[] left = [.. InOrder(record, members).Where(one => !record.Skips(one.Report.Members[0]))
            .Where(one => !record.IsUpgraded(one.Report))];
        UpgradeView Wait(string reason) => new(record, members, reason);

        if (left.FirstOrDefault(one => one.Report.Stage > SwitchStage.Prepared) is { Report: var busy })
        {
            if (busy.Stage == SwitchStage.Failed) return new(Stop(record, $"{busy}: {busy.Problem}"), members);
            return Wait(busy.Stage == SwitchStage.Done ? $"{busy}: a service no longer runs the new program" : $"{busy}: is on trial");
        }
        if (QueenOnTrial(record, members) is { } trial) return Wait(trial);
        if (Obstacles(record, members).FirstOrDefault() is { } obstacle) return Wait(obstacle);
        if (left.Length == 0) return new(record with { Phase = UpgradePhase.Ended }, members);
        if (left.Where(one => one.Report.Stage == SwitchStage.Idle).ToArray() is [var first, ..] unprepared)
        {
            return new(WithGoal(record, unprepared, SwitchStage.Prepared), members, $"{first.Report}: fetches the program");
        }
        MachineEntry next = left.FirstOrDefault(one => one.Goal == SwitchStage.Done) ?? left[0];
        if (MajorityRisk(next.Report, members) is { } risk) return Wait(risk);
        return new(WithGoal(record, [next], SwitchStage.Done), members, $"{next.Report}: is next");
    }

    /// <summary>The machines that still have a member: followers, then the leader, then those without a queen.</summary>
    public static IEnumerable<MachineEntry> InOrder(UpgradeRecord record, IReadOnlyList<MemberHealth> members) =>
        members.OrderByDescending(one => one.Member.IsQueen).ThenBy(one => one.Leads)
            .Select(one => record.MachineOf(one.Member)).OfType<MachineEntry>().Distinct();

    /// <summary>The reasons why no machine may switch now.</summary>
    public static IEnumerable<string> Obstacles(UpgradeRecord record, IReadOnlyList<MemberHealth> members) =>
        members.Where(one => !record.Skips(one.Member)).Select(one => ObstacleOf(record, one)).OfType<string>().Distinct();

    /// <summary>True if the other machines can never be a majority, as with one or two queens.</summary>
    public static bool PausesCluster(MachineReport machine, IReadOnlyList<MemberHealth> members) =>
        !IsMajority(members, one => !machine.Members.Contains(one.Member));

    private static string? ObstacleOf(UpgradeRecord record, MemberHealth health)
    {
        if (health.Problem is not null) return $"{health.Member.Name}: {health.Problem}";
        if (record.MachineOf(health.Member)?.Report is not { } machine)
        {
            return $"{health.Member.Name}: has not reported. If it is not installed as a service, or its release lacks `hive upgrade`, "
                + "run the new `./hive install` on its machine";
        }
        if (record.IsUpgraded(machine)) return null;
        if (machine.Problem is not null) return $"{machine}: {machine.Problem}";
        return record.Wish.ProgramFor(machine.Architecture) is null ? $"{machine}: needs a file for {machine.Architecture}" : null;
    }

    /// <summary>Such a queen counts as healthy, but may restart at any moment to go back. Skipping it does not end its trial.</summary>
    private static string? QueenOnTrial(UpgradeRecord record, IReadOnlyList<MemberHealth> members) =>
        members.Where(one => one is { Votes: true, Problem: null }).Select(one => record.MachineOf(one.Member)?.Report)
            .Where(machine => machine?.Stage == SwitchStage.Switching).Select(machine => $"{machine}: is on trial").FirstOrDefault();

    private static string? MajorityRisk(MachineReport machine, IReadOnlyList<MemberHealth> members)
    {
        bool isSafe = PausesCluster(machine, members)
            ? members.All(one => !one.Votes || one.Problem is null)
            : IsMajority(members, one => one.Problem is null && !machine.Members.Contains(one.Member));
        return isSafe ? null : $"{machine}: the other healthy queens are no majority";
    }

    private static bool IsMajority(IReadOnlyList<MemberHealth> members, Func<MemberHealth, bool> counts) =>
        2 * members.Count(one => one.Votes && counts(one)) > members.Count(one => one.Votes);

    private static UpgradeRecord WithGoal(UpgradeRecord record, MachineEntry[] chosen, SwitchStage goal)
    {
        // A machine that was skipped in its turn must not keep that turn.
        SwitchStage GoalOf(MachineEntry one) =>
            chosen.Contains(one) ? goal : goal == SwitchStage.Done && one.Goal == goal ? SwitchStage.Prepared : one.Goal;
        return record with { Machines = [.. record.Machines.Select(one => one with { Goal = GoalOf(one) })] };
    }
}
