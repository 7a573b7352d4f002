using System.Text.Json.Serialization;

namespace Hive.Operations.Verdicts;

/// <summary>The part of an answer of <c>/hive/v1/why</c> that a verdict needs.</summary>
public sealed record FoundTroubles(IReadOnlyList<FoundTrouble> Diagnoses);

/// <param name="Severity">Null in the answers of releases that had no warnings.</param>
public sealed record FoundTrouble(string Rule, string Summary, string? Severity = null)
{
    [JsonIgnore]
    public bool IsFailure => Severity != "warning";
}
