using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Hive.Objects.Contracts;

/// <summary>What the leader tells a drone about one volume of the class <c>standby</c>.</summary>
/// <param name="Peer">The standby's drone. Null if there is none, or if it has no session.</param>
public sealed record ReplicaOrder(string Folder, StandbyRecord Record, long Bytes, ReplicaPeer? Peer = null)
{
    /// <summary>The candidate's drone. Null if there is none, or if it has no session.</summary>
    public ReplicaPeer? CandidatePeer { get; init; }

    /// <summary>True if the leader puts each mount into the record. A leader of an earlier release does not.</summary>
    public bool AdmitsMounts { get; init; }

    /// <summary>
    /// For a former standby: true unless the leader has just seen a current copy on the new one. The
    /// record may be older than a restore of that node.
    /// </summary>
    public bool IsCopyInDoubt { get; init; }

    /// <summary>True if the drone has read the order from its disk, and has not heard it from the leader since.</summary>
    [JsonIgnore]
    public bool IsRemembered { get; init; }
}

public sealed record ReplicaPeer(string Node, string Host, int Port)
{
    /// <inheritdoc cref="ReplicaReport.IsDamaged"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDamaged { get; init; }
}

/// <summary>A drone's answer to its orders.</summary>
/// <param name="Replicas">
/// By folder. A volume is missing until the drone has looked at it, and if it is idle and had no order.
/// But an idle image with a stored order is listed until the drone accepts an order from a leader.
/// </param>
/// <param name="Problem">Why the node cannot hold such volumes.</param>
public sealed record ReplicaAnswer(IReadOnlyDictionary<string, ReplicaReport> Replicas, long FreeBytes, string? Problem = null)
{
    /// <summary>Changes when the drone restarts.</summary>
    public long Process { get; init; }
}

/// <summary>What one node has of one volume.</summary>
public sealed record ReplicaReport
{
    /// <summary>The newest record that the drone knew before it looked at its disk.</summary>
    public StandbyRecord? Record { get; init; }

    /// <summary>The whole and durable snapshots. The oldest comes first.</summary>
    public required IReadOnlyList<SnapshotId> Snapshots { get; init; }

    /// <summary>The mount in which each snapshot was taken, by the snapshot's name. Earlier releases note none.</summary>
    public IReadOnlyDictionary<string, long>? Labels { get; init; }

    /// <summary>The random id under which the primary's drone writes. Null on other nodes, and for an earlier release.</summary>
    public long? Mount { get; init; }

    public bool HasImage { get; init; }

    /// <summary>True if a plain folder has the volume's name.</summary>
    public bool HasFolder { get; init; }

    /// <summary>True if that folder was there at the first look of this process.</summary>
    public bool HadFolderAtStart { get; init; }

    /// <summary>True if pods can use the writable copy of the record's epoch.</summary>
    public bool IsServing { get; init; }

    /// <summary>True if a pod holds the volume.</summary>
    public bool IsHeld { get; init; }

    /// <summary>The snapshot that equals the writable copy. Null if there were writes since the last one.</summary>
    public SnapshotId? Current { get; init; }

    /// <summary>True if the primary lacks the data that the record expects.</summary>
    public bool IsLost { get; init; }

    /// <summary>
    /// The epochs of which the node has a writable copy, or the folder that it has made of one. Null for
    /// an earlier release.
    /// </summary>
    public IReadOnlyList<long>? OwnEpochs { get; init; }

    /// <summary>True if the image cannot be written. Only <see cref="IsHeld"/> is known then.</summary>
    public bool IsBroken { get; init; }

    /// <summary>True if the node has found blocks in its copy that differ from their checksums.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDamaged { get; init; }

    /// <summary>True if a broken image would be mounted again once its pods have stopped.</summary>
    public bool NeedsRemount { get; init; }

    /// <summary>The standby has all writes that are older than this. Null if that is unknown.</summary>
    public long? LagSeconds { get; init; }

    /// <summary>The snapshot with which the standby got these writes.</summary>
    public SnapshotId? Protected { get; init; }

    /// <summary>True if the node has no problem with the volume. On a primary, it also had nothing to send for some time.</summary>
    public bool IsIdle { get; init; }

    /// <summary>Why the last transfer has failed.</summary>
    public string? TransferProblem { get; init; }

    /// <summary>True for a standby that has not checked its blocks since its start or since it got that role.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsCheck { get; init; }

    /// <summary>Why the last transfer to the candidate has failed.</summary>
    public string? CandidateProblem { get; init; }

    public string? Problem { get; init; }

    public long? LabelOf(SnapshotId snapshot) => Labels?.TryGetValue($"{snapshot}", out long mount) == true ? mount : null;
}

/// <summary>The stored and transmitted forms of the class <c>standby</c>.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, UseStringEnumConverter = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ReplicaOrder[]))]
[JsonSerializable(typeof(ReplicaAnswer))]
public sealed partial class StandbyJson : JsonSerializerContext
{
    public static string Write<T>(T value) => JsonSerializer.Serialize(value, TypeOf<T>());

    /// <summary>Returns null if the JSON has another form.</summary>
    public static T? Read<T>(string json) where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(json, TypeOf<T>());
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)Default.GetTypeInfo(typeof(T))!;
}
