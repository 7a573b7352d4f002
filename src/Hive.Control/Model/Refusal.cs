using System.Text;
using Hive.Admission;
using Hive.Objects;

namespace Hive.Control;

/// <summary>Identifies a write across reconciles, so that a controller learns the answer to the same write of its last plan.</summary>
/// <param name="Failure">The usual reason of the event if the write is refused. It stands for the verb.</param>
public readonly record struct Attempt(ObjectKey Key, string Failure)
{
    /// <summary>A generated name changes with each attempt, so the content stands for it.</summary>
    internal static Attempt ToCreate(in ObjectKey key, HiveObject submitted)
    {
        if (!ControllerWrites.HasGeneratedName(submitted)) return new(key, Refusal.FailedCreate);
        byte[] content = ObjectCodec.Encode(submitted with { Metadata = submitted.Metadata with { Name = "" } });
        return new(key with { Name = $"{StableHash.Of(Encoding.UTF8.GetString(content)):x}" }, Refusal.FailedCreate);
    }

    internal static Attempt ToChange(in ObjectKey key, bool isDeletion) =>
        new(key, isDeletion ? Refusal.FailedDelete : Refusal.FailedUpdate);
}

/// <summary>A write that admission did not allow.</summary>
/// <param name="Reason">The usual reason of its event: <see cref="FailedCreate"/> or one of the other two.</param>
public sealed record Refusal(ObjectKey Key, HiveObject Item, string Reason, string Message)
{
    public const string FailedCreate = "FailedCreate", FailedUpdate = "FailedUpdate", FailedDelete = "FailedDelete";

    /// <summary>True for a creation in a namespace that is being deleted. There is nothing to report or to wait for.</summary>
    public bool IsExpected { get; init; }

    /// <summary>Replaces a generated name by its prefix, so that the same error always has the same text.</summary>
    internal static string MessageOf(Status refused, HiveObject? created) =>
        created is not null && ControllerWrites.HasGeneratedName(created)
            ? refused.Message.Replace(created.Name, created.Metadata.GenerateName, StringComparison.Ordinal)
            : refused.Message;
}
