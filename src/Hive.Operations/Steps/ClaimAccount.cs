using System.Text.Json.Serialization;

namespace Hive.Operations;

/// <summary>Backups store these names.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ClaimOutcome>))]
public enum ClaimOutcome
{
    LeftOut,
    Copied,

    /// <summary>Its drone has looked, and has found no files.</summary>
    Empty,
}

/// <summary>What an operation has done with the data of one claim.</summary>
/// <param name="Namespace">Empty for a volume without a claim. <paramref name="Claim"/> is the volume's name then.</param>
/// <param name="Reason">Why it is left out, or a remark on its copy.</param>
/// <param name="IsProblem">True if it is left out although its data was wanted, or if its copy may be unsound.</param>
public sealed record ClaimEntry(
    string Namespace, string Claim, ClaimOutcome Outcome, long Bytes = 0, string Reason = "", bool IsProblem = false)
{
    [JsonIgnore]
    public string Subject => Namespace.Length > 0 ? $"{Namespace}/{Claim}" : $"volume {Claim}";

    private string ReasonInBrackets => Reason.Length > 0 ? $" ({Reason})" : "";

    public static ClaimEntry Copied(PersistentVolumeClaim claim, long bytes) =>
        new(claim.Namespace, claim.Name, ClaimOutcome.Copied, bytes);

    public static ClaimEntry Empty(PersistentVolumeClaim claim) => new(claim.Namespace, claim.Name, ClaimOutcome.Empty);

    public static ClaimEntry LeftOut(PersistentVolumeClaim claim, string reason) =>
        new(claim.Namespace, claim.Name, ClaimOutcome.LeftOut, Reason: reason);

    public static ClaimEntry Failed(PersistentVolumeClaim claim, string reason) => LeftOut(claim, reason) with { IsProblem = true };

    public static ClaimEntry Failed(string space, string claim, string reason) =>
        new(space, claim, ClaimOutcome.LeftOut, Reason: reason, IsProblem: true);

    public override string ToString() => Outcome switch
    {
        ClaimOutcome.Copied => $"{Subject}: copied, {ByteSize.Text(Bytes)}{ReasonInBrackets}",
        ClaimOutcome.Empty => $"{Subject}: empty{ReasonInBrackets}",
        _ => $"{Subject}: left out: {Reason}",
    };
}

/// <summary>The result of a backup, restore, move or import: one entry for each claim in its scope. Pure.</summary>
public sealed class ClaimAccount(IEnumerable<ClaimEntry> entries)
{
    public IReadOnlyList<ClaimEntry> Entries { get; } = [.. entries.OrderBy(entry => entry.Subject, StringComparer.Ordinal)];

    public bool IsComplete => !Entries.Any(entry => entry.IsProblem);

    /// <summary>Why it is not complete.</summary>
    public IEnumerable<string> Problems => Entries.Where(entry => entry.IsProblem).Select(entry => $"{entry.Subject}: {entry.Reason}");

    public IEnumerable<ClaimEntry> LeftOut => Entries.Where(entry => entry.Outcome == ClaimOutcome.LeftOut);

    public string Summary =>
        $"Data of claims: {Count(ClaimOutcome.Copied)} copied, {Count(ClaimOutcome.Empty)} empty, {Count(ClaimOutcome.LeftOut)} left out";

    public ClaimEntry? Find(string @namespace, string claim) =>
        Entries.FirstOrDefault(entry => entry.Namespace == @namespace && entry.Claim == claim);

    /// <summary>The summary, and then each entry. Nothing if there is no claim.</summary>
    public IEnumerable<string> Lines() =>
        Entries.Count == 0 ? [] : Entries.Select(entry => TerminalText.Line($"  {entry}")).Prepend(Summary);

    private int Count(ClaimOutcome outcome) => Entries.Count(entry => entry.Outcome == outcome);
}
