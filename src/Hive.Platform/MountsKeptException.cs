namespace Hive.Platform;

/// <summary>A deletion found mounts. It left them, their content and the folders above them alone.</summary>
public sealed class MountsKeptException(IReadOnlyList<string> points)
    : IOException($"Hive deletes nothing in a mounted file system; unmount {string.Join(", ", points)} and try again")
{
    public IReadOnlyList<string> Points { get; } = points;
}
