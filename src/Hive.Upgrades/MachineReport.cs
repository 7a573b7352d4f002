namespace Hive.Upgrades;

/// <summary>A queen or a drone.</summary>
public readonly record struct UpgradeMember(string Name, bool IsQueen);

/// <summary>A member as a queen sees it now.</summary>
/// <param name="Problem">Null if it is healthy.</param>
public sealed record MemberHealth(UpgradeMember Member, string? Problem, bool Votes = false, bool Leads = false);

/// <summary>What a machine says about itself.</summary>
/// <param name="Members">Its services, queens first.</param>
/// <param name="Runs">The digest of the installed program if all services run it. Otherwise empty.</param>
/// <param name="Problem">Why the machine has failed, or cannot take part.</param>
public sealed record MachineReport(
    string Attempt, string Ticket, IReadOnlyList<UpgradeMember> Members, string Architecture, string Release, string Runs,
    SwitchStage Stage, string? Problem = null)
{
    public const int LongestProblem = 600, LongestBytes = 8192;

    public override string ToString() => string.Join(", ", Members.Select(member => member.Name).Distinct());
}

/// <summary>The queens' answer to a report.</summary>
/// <param name="Attempt">Empty if no upgrade needs the machine.</param>
/// <param name="Problem">Why the queens do not count the machine as healthy.</param>
/// <param name="Sources">The addresses of queens that may have the program.</param>
public sealed record MachineOrder(
    string Attempt, string Ticket = "", SwitchStage Goal = SwitchStage.Idle, Executable? Program = null, TrialTimes? Times = null,
    int Level = 0, string? Problem = null, IReadOnlyList<string>? Sources = null)
{
    /// <inheritdoc cref="UpgradeWish.Ignored"/>
    public IReadOnlyList<string>? Ignored { get; init; }
}
