using System.Text.Json.Serialization;

namespace Hive.Alerts;

/// <summary>The answer of <c>/hive/v1/alerts</c>. It has no address of a receiver.</summary>
public sealed record AlertOverview(
    IReadOnlyList<ReceiverState> Receivers, IReadOnlyList<OpenAlert> Alerts, IReadOnlyList<Silence> Silences);

/// <summary>The answer of <c>/hive/v1/alerts/test</c>.</summary>
public sealed record ReceiverTests(IReadOnlyList<ReceiverState> Receivers);

/// <param name="Problem">Null if the receiver accepts messages.</param>
/// <param name="Answer">Its answer to a test message. Only administrators get it.</param>
public sealed record ReceiverState(
    string Name, string Kind, string? Problem,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Answer = null);

/// <param name="Subject">Such as <c>node/pi-2</c>.</param>
/// <param name="Told">The receivers that have got the message.</param>
public sealed record OpenAlert(
    string Namespace, [property: JsonPropertyName("object")] string Subject, string Rule, DateTimeOffset? Since, bool Silenced,
    IReadOnlyList<string> Told);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(AlertOverview))]
[JsonSerializable(typeof(ReceiverTests))]
public sealed partial class AlertAnswerJson : JsonSerializerContext;
