namespace Hive.Objects;

/// <summary>An image's name, split.</summary>
/// <param name="TagOrDigest"><c>latest</c> when none is given.</param>
public readonly record struct ImageReference(string Repository, string TagOrDigest)
{
    public const int LongestName = 512;

    /// <summary>The whole name, with the tag or digest.</summary>
    public string Name =>
        TagOrDigest.Contains(':', StringComparison.Ordinal) ? $"{Repository}@{TagOrDigest}" : $"{Repository}:{TagOrDigest}";

    /// <summary>The name as registries and containerd know it, with the host and folder that Docker's short names leave out.</summary>
    public string FullName
    {
        get
        {
            string registry = Registry;
            if (registry is not ("docker.io" or "index.docker.io")) return Name;
            string path = Name.StartsWith(registry + "/", StringComparison.Ordinal) ? Name[(registry.Length + 1)..] : Name;
            return path.Contains('/', StringComparison.Ordinal) ? $"docker.io/{path}" : $"docker.io/library/{path}";
        }
    }

    /// <summary>The registry's host; <c>docker.io</c> when the name carries none.</summary>
    public string Registry
    {
        get
        {
            int slash = Repository.IndexOf('/', StringComparison.Ordinal);
            string first = slash < 0 ? "" : Repository[..slash];
            return first.Contains('.', StringComparison.Ordinal) || first.Contains(':', StringComparison.Ordinal) || first == "localhost"
                ? first
                : "docker.io";
        }
    }

    /// <summary>Of the names of one image, the full form of the first that has a digest. Empty if none has.</summary>
    /// <param name="asked">The pod's name for the image. It comes first, then other names of its repository.</param>
    public static string Pinned(IEnumerable<string> names, string asked = "")
    {
        static string Full(string name) => TryParse(name, out ImageReference parsed) ? parsed.FullName : "";
        static string RepositoryOf(string full) => TryParse(full, out ImageReference parsed) ? parsed.Repository : "";

        string wanted = Full(asked);
        return names.Select(Full).Where(name => name.Contains('@', StringComparison.Ordinal))
            .OrderBy(name => name == wanted ? 0 : RepositoryOf(name) == RepositoryOf(wanted) ? 1 : 2).FirstOrDefault("");
    }

    public static bool TryParse(string text, out ImageReference reference)
    {
        reference = default;
        if (text.Length is 0 or > LongestName) return false;
        foreach (char c in text)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '_' or '-' or '/' or ':' or '@')) return false;
        }
        int at = text.IndexOf('@', StringComparison.Ordinal);
        string name = at < 0 ? text : text[..at];
        int slash = name.LastIndexOf('/');
        int colon = name.IndexOf(':', slash + 1);
        string repository = colon < 0 ? name : name[..colon];
        string path = repository[(repository.IndexOf('/', StringComparison.Ordinal) + 1)..];
        if (repository.Length == 0 || repository.StartsWith('/') || repository.EndsWith('/')
            || repository.Contains("//", StringComparison.Ordinal)
            || path.Any(char.IsAsciiLetterUpper)) return false;
        string rest = at >= 0 ? text[(at + 1)..] : colon < 0 ? "latest" : name[(colon + 1)..];
        reference = new ImageReference(repository, rest);
        return rest.Length > 0;
    }
}
