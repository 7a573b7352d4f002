namespace Hive.Objects;

/// <summary>An unfinished <c>hive backup restore node</c>, as an annotation of the PersistentVolume.</summary>
/// <param name="From">The node that has lost the volume.</param>
/// <param name="To">The node that gets it. Its folder of this name was made by the restore.</param>
/// <param name="Part">The id of the copy that is loaded.</param>
public sealed record VolumeRecovery(string From, string To, string Part)
{
    public const string Annotation = "hive.io/restoring";

    /// <summary>On a restored volume: its former nodes, with commas between them. They may have files that the backup lacked.</summary>
    public const string LeftOn = "hive.io/left-on";

    /// <summary>Returns null if no restore of the volume has begun.</summary>
    public static VolumeRecovery? Of(PersistentVolume volume) =>
        volume.Metadata.Annotations.Get(Annotation)?.Split(' ') is [var from, var to, var part] ? new(from, to, part) : null;

    public static string[] FormerNodesOf(PersistentVolume volume) => volume.Metadata.Annotations.Get(LeftOn)?.Split(',') ?? [];

    /// <summary>The command that all messages about a lost volume name first.</summary>
    public static string CommandFor(string node) => ShellCommand.Cite($"hive backup restore node {node}");

    public override string ToString() => $"{From} {To} {Part}";
}
