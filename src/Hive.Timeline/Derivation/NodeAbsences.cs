using Hive.Objects;

namespace Hive.Timeline;

/// <summary>Finds out whether a node fell silent or returned between two of its versions.</summary>
public static class NodeAbsences
{
    /// <summary>The summary of a loss that was a planned restart of the drone, or a shutdown.</summary>
    public const string Announced = "the node stopped answering, as its drone had announced";

    internal static Incident[] Between(ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after) => (IsSilent(before), IsSilent(after)) switch
    {
        (false, true) => [new Incident(RecordType.NodeLost, IsAnnounced(after) ? Announced : "the node stopped answering")],
        (true, false) => [new Incident(RecordType.NodeBack, "the node answers again")],
        _ => [],
    };

    private static bool IsAnnounced(ReadOnlyMemory<byte> node) =>
        KindOf<Node>.Definition.ReadStored(node) is { Ok: true, Value: Node read }
        && (NodeAbsence.Until(read) is not null || NodeShutdown.IsShownBy(read));

    private static bool IsSilent(ReadOnlyMemory<byte> node) => node.Span.IndexOf("\"Unknown\""u8) >= 0
        && KindOf<Node>.Definition.ReadStored(node) is { Ok: true, Value: Node read }
        && read.Status.Conditions.Any(condition => condition is { Type: "Ready", Status: ConditionStatus.Unknown });
}
