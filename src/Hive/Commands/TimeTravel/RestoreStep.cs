using System.Text.Json.Nodes;
using Hive.Timeline;

namespace Hive.Commands.TimeTravel;

/// <summary>Restores one object.</summary>
/// <param name="Then">Its old state. Null if it did not exist.</param>
/// <param name="Now">Its current state. Null if it does not exist.</param>
internal sealed record RestoreStep(ObjectKey Key, JsonObject? Then, JsonObject? Now)
{
    /// <summary>Why it is deliberately not restored. Null if it is.</summary>
    public string? LeftAlone { get; init; }

    /// <summary>The API server's error, if it refuses the object.</summary>
    public string? Refused { get; set; }

    /// <summary>Its namespace or its definition is missing, and is restored first.</summary>
    public bool LacksPlace { get; init; }

    public bool IsUnchanged => Then is not null && Now is not null && JsonNode.DeepEquals(ObjectContent.Of(Then), ObjectContent.Of(Now));

    /// <summary>
    /// The order of restoring: namespaces and definitions first and workloads last, because pods
    /// need the objects that they refer to.
    /// </summary>
    public int Rank => Key.IsNamespace || Key.IsDefinition ? 0
        : Key.Resource.Group is "apps" or "batch" || Key.Resource.Plural is "pods" or "replicationcontrollers" ? 2 : 1;

    /// <inheritdoc cref="HelmRelease.Recorded"/>
    public string? RecordOf => (Then ?? Now) is { } value ? HelmRelease.Recorded(value) : null;
}
