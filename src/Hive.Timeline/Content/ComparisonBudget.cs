using System.Text.Json;

namespace Hive.Timeline;

/// <summary>
/// Bounds what one comparison lists. The walk and the listed values grow linearly with the input.
/// Paths and comparisons of lines do not, so they have limits.
/// </summary>
public sealed class ComparisonBudget
{
    public const int MaxChanges = 1000;

    /// <summary>Of all listed paths together. Each change repeats the keys of all its parents.</summary>
    public const int MaxPathLength = 256 << 10;

    /// <summary>Enough for eight texts of the largest size that is compared line by line.</summary>
    public const long MaxSteps = 8L * FieldChange.MaxComparedLines * FieldChange.MaxComparedLines;

    /// <summary>Of a request with both versions. Each token can become an object on the heap.</summary>
    public const int MaxTokens = 300_000;

    private int _changes;
    private long _pathLength, _steps;

    internal bool IsSpent => _changes >= MaxChanges || _pathLength >= MaxPathLength || _steps >= MaxSteps;

    /// <exception cref="JsonException">The text is no JSON.</exception>
    public static bool HasTooManyTokens(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        int tokens = 0;
        while (tokens <= MaxTokens && reader.Read()) tokens++;
        return tokens > MaxTokens;
    }

    internal void Charge(FieldChange change)
    {
        _changes++;
        _pathLength += change.Path.Length;
        _steps += change.Steps;
    }
}
