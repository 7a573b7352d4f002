using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Hive.Operations.Verdicts;
using Hive.Primitives;

namespace Hive.Operations;

/// <summary>The body of <c>POST /hive/v1/operations</c>.</summary>
/// <param name="Cancels">True asks to take back what an earlier command with this workflow has begun.</param>
/// <param name="Attachment">The plan of <see cref="Step.RestoreObjects"/>. It may have Secrets, so it is stored encrypted.</param>
public sealed record OperationRequest(Workflow Workflow, bool Cancels = false, byte[]? Attachment = null)
{
    public const string Path = "/hive/v1/operations";
}

/// <summary>What a user sees of an operation.</summary>
public sealed record OperationView(
    string Id, string Title, string Creator, OperationState State, long AgeSeconds, IReadOnlyList<OperationLine> Lines)
{
    /// <inheritdoc cref="OperationRecord.Reason"/>
    public string? Reason { get; init; }

    public long HinderedSeconds { get; init; }

    public bool CanCancel { get; init; }

    public StepProgress? Progress { get; init; }

    [JsonIgnore]
    public bool HasEnded => State is not (OperationState.Underway or OperationState.Hindered);

    public static OperationView Of(string id, string creator, OperationRecord record, TimeSpan now) =>
        new(id, record.Workflow.Describe(), creator, record.State, (long)(now - record.Began).TotalSeconds, record.Lines)
        {
            Reason = record.Reason,
            HinderedSeconds = record.State == OperationState.Hindered ? (long)record.HinderedFor(now).TotalSeconds : 0,
            CanCancel = record is { HasEnded: false, IsCancelling: false } && record.Workflow.FindCancelRefusal() is null,
            Progress = record.Progress,
        };
}

/// <summary>The newest operation comes first. The items have no lines.</summary>
public sealed record OperationList(IReadOnlyList<OperationView> Items);

/// <summary>The answer to a request with <c>dryRun=All</c>.</summary>
public sealed record OperationPreview(IReadOnlyList<string> Lines);

/// <summary>The stored and transmitted forms of operations, and the drones' answers about folders.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, UseStringEnumConverter = true, AllowOutOfOrderMetadataProperties = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(Delegation))]
[JsonSerializable(typeof(FillState))]
[JsonSerializable(typeof(FolderDigest))]
[JsonSerializable(typeof(FolderList))]
[JsonSerializable(typeof(FoundTroubles))]
[JsonSerializable(typeof(OperationList))]
[JsonSerializable(typeof(OperationPreview))]
[JsonSerializable(typeof(OperationRequest))]
[JsonSerializable(typeof(NodeReplica))]
[JsonSerializable(typeof(RolloutList))]
[JsonSerializable(typeof(StoredOperation))]
public sealed partial class OperationJson : JsonSerializerContext
{
    public static byte[] Write<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, TypeOf<T>());

    public static JsonObject ToNode<T>(T value) => (JsonObject)JsonSerializer.SerializeToNode(value, TypeOf<T>())!;

    /// <summary>Returns null if the JSON has another form.</summary>
    public static T? Read<T>(ReadOnlySpan<byte> json) where T : class
    {
        try
        {
            return HasNullItem(json) ? null : JsonSerializer.Deserialize(json, TypeOf<T>());
        }
        catch (Exception wrong) when (wrong is JsonException or NotSupportedException)
        {
            return null;
        }
    }

    /// <exception cref="OperationRefusal">The answer has another form.</exception>
    public static T ReadAnswer<T>(JsonNode answer) where T : class =>
        Read<T>(HiveJson.WriteNode(answer)) ?? throw new OperationRefusal("the server's answer cannot be read");

    /// <summary>The serializer refuses null for a member, but not for an item of a list.</summary>
    private static bool HasNullItem(ReadOnlySpan<byte> json)
    {
        Utf8JsonReader reader = DeepJson.Reader(json);
        for (JsonTokenType former = JsonTokenType.None; reader.Read(); former = reader.TokenType)
        {
            if (reader.TokenType == JsonTokenType.Null && former != JsonTokenType.PropertyName) return true;
        }
        return false;
    }

    private static JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)Default.GetTypeInfo(typeof(T))!;
}
