using System.Text.Json;
using Hive.Primitives;

namespace Hive.Timeline;

/// <summary>
/// The part of a <see cref="WorkBudget"/> that one comparison may use. The walk and the listed values
/// grow linearly with the input. Paths and comparisons of lines do not, so they have limits.
/// </summary>
public static class ComparisonBudget
{
    public const int MaxChanges = 1000;

    /// <summary>Of all listed paths together. Each change repeats the keys of all its parents.</summary>
    public const int MaxPathLength = 256 << 10;

    /// <summary>Enough for eight texts of the largest size that is compared line by line.</summary>
    public const long MaxSteps = 8L * FieldChange.MaxComparedLines * FieldChange.MaxComparedLines / FieldChange.LinePairsPerStep;

    /// <summary>Of a request with both versions. Each token can become an object on the heap.</summary>
    public const int MaxTokens = 300_000;

    /// <summary>The steps for copying and comparing one value.</summary>
    internal const int ValueSteps = 4;

    /// <exception cref="JsonException">The text is no JSON.</exception>
    public static bool HasTooManyTokens(ReadOnlySpan<byte> json) => CountTokens(json) > MaxTokens;

    /// <summary>Stops counting above <see cref="MaxTokens"/>.</summary>
    internal static int CountTokens(ReadOnlySpan<byte> json)
    {
        Utf8JsonReader reader = DeepJson.Reader(json);
        int tokens = 0;
        while (tokens <= MaxTokens && reader.Read()) tokens++;
        return tokens;
    }
}
