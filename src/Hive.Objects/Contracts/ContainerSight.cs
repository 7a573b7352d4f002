namespace Hive.Objects.Contracts;

/// <summary>
/// What a node sees of the error of one container. It comes from the container's log and files, so
/// only a caller who may read that log gets any of it.
/// </summary>
/// <param name="HasEnded">True for the last run that has ended, and false for the present one.</param>
/// <param name="Error">The line with the error. Empty if no line looks like one.</param>
/// <param name="Lines">That line and its neighbours, or else the last lines.</param>
public sealed record ContainerSight(
    string Namespace, string Uid, string Container, bool HasEnded, string Error, IReadOnlyList<string> Lines)
{
    public const int MostPaths = 3;

    /// <summary>True if a running program has printed the error several times.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>The user as which the container was started. Null if the runtime does not tell it.</summary>
    public long? User { get; init; }

    /// <summary>The paths that the error names, as far as the node can look at them.</summary>
    public IReadOnlyList<PathSight> Paths { get; init; } = [];
}

/// <summary>The state of a path in a container.</summary>
/// <param name="Found">The path itself if it exists, or else the nearest folder above it. The further fields describe that.</param>
/// <param name="Mode">The permission bits.</param>
public sealed record PathSight(string Path, string Found, bool IsFolder, long Owner, long Group, int Mode)
{
    /// <summary>True for a script whose first line ends with a carriage return.</summary>
    public bool HasCarriageReturn { get; init; }

    /// <summary>True if the image has the path, and a volume without it is mounted above it.</summary>
    public bool IsHidden { get; init; }
}

/// <summary>A name for which a pod has asked its node's DNS in vain.</summary>
/// <param name="Address">The address of the pod.</param>
/// <param name="IsUnanswered">True if no server has answered. Otherwise one has denied the name.</param>
public sealed record FailedName(string Address, string Name, bool IsUnanswered);

/// <summary>The name servers for some outside names, none of which answers.</summary>
/// <param name="HasAnswered">False if none has answered since the drone started, as in a network without DNS.</param>
public sealed record SilentNameServers(string Addresses, bool HasAnswered);

/// <summary>A container holds data outside its volumes, while each claim that it may write is empty.</summary>
/// <param name="Folder">The folder of the container with most of that data.</param>
public sealed record UnsavedData(string Namespace, string Uid, string Container, string Folder, long Mebibytes);
