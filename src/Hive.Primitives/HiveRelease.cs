namespace Hive;

/// <summary>One build of Hive: its version, and the start of its commit.</summary>
/// <param name="Commit">Empty if the program does not tell it.</param>
public sealed record HiveRelease(string Version, string Commit)
{
    private const int CommitDigits = 8;
    private const string Mark = "+hive";

    public static HiveRelease Current { get; } = Of(HiveVersion.Text, HiveVersion.Commit);

    /// <summary>The form that a node reports as its kubelet's version: <c>v1.33.0+hive0.2.0.1a2b3c4d</c>.</summary>
    public string NodeVersion => $"{HiveVersion.Kubernetes}{Mark}{Version}{(Commit.Length > 0 ? "." : "")}{Commit}";

    /// <summary>Takes what a program reported. Older releases report no commit, or a word in its place.</summary>
    public static HiveRelease Of(string? version, string? commit) => new(
        string.IsNullOrEmpty(version) ? "unknown" : version,
        commit is { Length: >= CommitDigits } && commit.All(char.IsAsciiHexDigitLower) ? commit[..CommitDigits] : "");

    /// <summary>Reads the version that a queen or node reports to Kubernetes clients, in the form of any release.</summary>
    public static HiveRelease FromKubernetes(string? version, string? commit = null)
    {
        if (version?.Split(Mark) is not [_, var own]) return Of(null, commit);
        string[] parts = own.TrimStart('.').Split('.');
        return Of(string.Join('.', parts.Take(3)), commit ?? parts.ElementAtOrDefault(3));
    }

    /// <summary>True if the versions differ, or both commits are known and differ.</summary>
    public bool DiffersFrom(HiveRelease other) =>
        Version != other.Version || (Commit.Length > 0 && other.Commit.Length > 0 && Commit != other.Commit);

    public override string ToString() => Commit.Length > 0 ? $"{Version}+{Commit}" : Version;
}
