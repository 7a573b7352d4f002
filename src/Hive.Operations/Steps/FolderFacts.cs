using System.Text.Json.Serialization;

namespace Hive.Operations;

/// <summary>A drone's description of a folder.</summary>
/// <param name="Bytes">The space that it takes on the disk.</param>
/// <param name="Pod">A pod that holds it, with its namespace.</param>
public sealed record FolderFacts(string Name, bool Exists, bool IsEmpty, long Bytes, string? Pod = null)
{
    /// <summary>Of the disk that has the node's volumes.</summary>
    public long FreeBytes { get; init; }

    /// <summary>Null unless the node knows the volume as one of the class <c>standby</c>.</summary>
    public ReplicaReport? Replica { get; init; }

    /// <summary>The size of that volume.</summary>
    public long? SizeBytes { get; init; }

    /// <summary>Set for kept files that are still in an image. A pod needs a copy of them, which may take this many bytes.</summary>
    public long? RoomForCopy { get; init; }

    [JsonIgnore]
    public bool IsImage => Replica is { HasImage: true, HasFolder: false };

    /// <summary>Says where the data is if a restored state lacks the volume's change to the class standby. Otherwise null.</summary>
    public string? FindForgottenStandby(PersistentVolume volume)
    {
        if (StandbyStorage.Owns(volume) || Replica is not { HasFolder: false, Record: { IsEnded: false } record }) return null;
        ObjectReference? claim = volume.Spec.ClaimRef;
        string adopt = ShellCommand.Cite($"hive volume class {claim?.Name} standby -n {claim?.Namespace}");
        return $"it had the class standby before the cluster was restored, with its data on {record.Primary}; {adopt} brings that back";
    }
}

/// <summary>A drone's list of its folders.</summary>
public sealed record FolderList(IReadOnlyList<FolderFacts> Volumes);

/// <summary>What one node has of a volume of the class <c>standby</c>.</summary>
/// <param name="Replica">Null if the node does not know the volume.</param>
/// <param name="Lack">Why the node cannot hold such volumes. Null if it can.</param>
public sealed record NodeReplica(ReplicaReport? Replica = null, string? Lack = null);

/// <summary>The hash of a folder's files.</summary>
public sealed record FolderDigest(string Digest);

/// <summary>Whether a drone is filling a folder.</summary>
/// <param name="PulledBytes">Null unless the files come from another drone.</param>
public sealed record FillState(bool IsFilling, long? PulledBytes = null);
