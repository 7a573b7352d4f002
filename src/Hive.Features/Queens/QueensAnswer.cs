using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Hive.Primitives;

namespace Hive.Features.Queens;

/// <summary>
/// The answer of <c>/hive/v1/queens</c> and <c>/hive/v1/verdict</c>. Revision, term, store and queens
/// are null if the caller may not read them.
/// </summary>
/// <param name="IsCurrent">False if the member that answers is cut off, so that its state is old.</param>
public sealed record QueensAnswer(QuorumVerdict? Verdict, bool IsCurrent, string? LastChange)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Revision { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ulong? Term { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public QuotaReport? Store { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ListedQueen>? Queens { get; init; }

    public static QueensAnswer Read(JsonNode? answer) => LenientJson.Read(answer, QueensJson.Default.QueensAnswer);

    public JsonObject ToJson() => JsonSerializer.SerializeToNode(this, QueensJson.Default.QueensAnswer)!.AsObject();
}

/// <summary>One member of a <see cref="QueensAnswer"/>.</summary>
/// <param name="Address">Its etcd address. Empty if it has never run.</param>
/// <param name="Role"><c>leader</c>, <c>follower</c> or <c>learner</c>.</param>
/// <param name="State">See <see cref="QueenSighting.State"/>.</param>
public sealed record ListedQueen(
    string Name, string Address, string Role, string State, bool Answers, long? Lag, string? Problem, bool IsSelf);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(QueensAnswer))]
internal sealed partial class QueensJson : JsonSerializerContext;
