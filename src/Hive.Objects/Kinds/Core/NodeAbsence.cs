using System.Globalization;

namespace Hive.Objects;

/// <summary>
/// A drone that stops for a planned restart announces until when it will be away. Until then its
/// pods are not replaced, because they keep running.
/// </summary>
public static class NodeAbsence
{
    public const string Annotation = "hive.io/away-until";

    /// <summary>Length of an announced absence.</summary>
    public const int Seconds = 180;

    /// <summary>The reason of the condition Ready if the machine has stopped answering during the absence.</summary>
    public const string SilentReason = "MachineSilent";

    /// <summary>Like <see cref="Until"/>, but also null if the machine is known to be gone.</summary>
    public static Time? HonouredUntil(Node node) =>
        node.Status.Conditions.Find(NodeConditionType.Ready)?.Reason == SilentReason || NodeShutdown.IsShownBy(node) ? null : Until(node);

    /// <summary>The end of the announced absence; null if none was announced.</summary>
    public static Time? Until(Node node) =>
        node.Metadata.Annotations.Get(Annotation) is { } text && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var end)
            ? Time.From(end)
            : null;
}
