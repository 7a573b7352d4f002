namespace Hive.Upgrades;

public enum UpgradePhase { Planned, Running, Stopped, Ended }

/// <summary>What an administrator asks for.</summary>
/// <param name="Skipped">Names of queens and drones whose machines are left as they are.</param>
public sealed record UpgradeWish(IReadOnlyList<Executable> Programs, IReadOnlyList<string> Skipped, TrialTimes Times)
{
    /// <summary>The checks that a new program may fail. See <see cref="CheckId.IsAmong"/>.</summary>
    public IReadOnlyList<string>? Ignored { get; init; }

    public bool IsValid => Programs.Count > 0 && Programs.All(one => one is { IsValid: true }) && Times.IsValid
        && Programs.DistinctBy(one => one.Architecture).Count() == Programs.Count;

    public Executable? ProgramFor(string architecture) => Programs.FirstOrDefault(one => one.Architecture == architecture);
}

/// <param name="Steady">How long a new program must be healthy without a break.</param>
/// <param name="Timeout">How long it may take to become healthy.</param>
public sealed record TrialTimes(TimeSpan Steady, TimeSpan Timeout)
{
    /// <summary>How long an upgrade may make no progress. It covers both passes of a trial, and the way back.</summary>
    public TimeSpan Patience() => Steady + (2 * Timeout) + TimeSpan.FromMinutes(4);

    internal bool IsValid => new[] { Steady, Timeout }.All(time => time > TimeSpan.Zero && time <= TimeSpan.FromDays(1));
}

/// <summary>A machine's last report, and the stage that it may go to.</summary>
public sealed record MachineEntry(MachineReport Report, SwitchStage Goal);

/// <summary>The upgrade of a cluster, as the store has it.</summary>
/// <param name="Attempt">Random, and new with each plan.</param>
/// <param name="Level">The cluster's format level before the upgrade.</param>
/// <param name="Backup">Names the backup from before the first attempt. Null until that attempt is confirmed.</param>
/// <param name="Problem">Why the last attempt has stopped.</param>
public sealed record UpgradeRecord(
    string Attempt, UpgradePhase Phase, UpgradeWish Wish, int Level, IReadOnlyList<MachineEntry> Machines,
    string? Backup = null, string? Problem = null, DateTimeOffset Changed = default)
{
    private static readonly TimeSpan PlanLife = TimeSpan.FromDays(1);

    /// <summary>While this is true, the format level is held.</summary>
    public bool IsUnfinished() => Backup is not null && Phase != UpgradePhase.Ended;

    public bool NeedsMachines(DateTimeOffset now) =>
        Phase == UpgradePhase.Running || (Phase == UpgradePhase.Planned && now - Changed < PlanLife);

    public MachineEntry? MachineOf(UpgradeMember member) => Machines.FirstOrDefault(one => one.Report.Members.Contains(member));

    public bool Skips(UpgradeMember member) =>
        (MachineOf(member)?.Report.Members ?? [member]).Any(one => Wish.Skipped.Contains(one.Name));

    public bool IsUpgraded(MachineReport machine) =>
        machine.Stage is SwitchStage.Idle or SwitchStage.Done && machine.Runs == Wish.ProgramFor(machine.Architecture)?.Digest;
}

/// <summary>The queens' answer to the command.</summary>
/// <param name="Waiting">What the upgrade waits for.</param>
public sealed record UpgradeView(UpgradeRecord? Record, IReadOnlyList<MemberHealth> Members, string? Waiting = null);
