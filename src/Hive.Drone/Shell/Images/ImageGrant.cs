using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>The right of one namespace to use a private image.</summary>
/// <param name="Repository">The repository that has served the image.</param>
/// <param name="Login">The hash of the login that it has accepted. Empty if it asked for none.</param>
/// <param name="NewestPod">When the newest pod that used this right was created. A namespace that was
/// created after that only has the same name.</param>
internal sealed record ImageGrant(string Namespace, string Repository, string Login, Time NewestPod)
{
    public static ImageGrant For(Pod pod, string repository, string login) => new(pod.Namespace, repository, login, CreationOf(pod));

    /// <summary>Returns null if the line is damaged.</summary>
    public static ImageGrant? Parse(string line)
    {
        if (line.Split(' ') is not [var space, var repository, var login, var time]) return null;
        return Time.TryParse(time, out Time newestPod) ? new ImageGrant(space, repository, login, newestPod) : null;
    }

    /// <summary>True if the pod or namespace already existed when the newest pod was created.</summary>
    public bool Covers(HiveObject subject) => CreationOf(subject) <= NewestPod;

    public string ToLine() => $"{Namespace} {Repository} {Login} {NewestPod}\n";

    private static Time CreationOf(HiveObject subject) => subject.Metadata.CreationTimestamp.GetValueOrDefault();
}
