namespace Hive.Backups;

/// <summary>Understands what restic prints. Its exit codes tell failures apart only since release 0.17.</summary>
internal static class ResticWords
{
    public static readonly Version Oldest = new(0, 14);

    private const string Retry = " returned error, retrying after ";

    /// <summary>The error of a request that restic is going to repeat. Null for any other line.</summary>
    public static string? RetriedError(string line) => line.Split(Retry, 2) is [_, var rest] ? rest.Split(": ", 2)[^1] : null;

    /// <summary>True after any failure to see the repository's first file, whether it is missing or the server refuses.</summary>
    public static bool FindsNoRepository(string errors) =>
        Has(errors, "Is there a repository at") || Has(errors, "Stat(<config/>)" + Retry);

    public static bool IsWrongPassword(string errors) => Has(errors, "wrong password");

    /// <summary>True if restic has failed before it read any data.</summary>
    public static bool FailedToOpen(string errors) => FindsNoRepository(errors) || IsWrongPassword(errors)
        || Has(errors, "unable to open repo") || Has(errors, "unable to create lock");

    /// <summary>Advice would push the error out of the kept lines. Also, <c>repair snapshots</c> leaves archives with gaps.</summary>
    public static bool IsAdvice(string line) => Has(line, "restic.readthedocs.io") || Has(line, "Please open an issue")
        || line.StartsWith("restic repair ", StringComparison.Ordinal);

    /// <summary>Reads the output of <c>restic version</c>, and returns a warning if that release is too old.</summary>
    public static string? AgeWarning(string output) =>
        output.Split(' ', '-') is [_, var number, ..] && Version.TryParse(number, out Version? version) && version < Oldest
            ? $"restic {version} is older than {Oldest}, the first release that Hive supports"
            : null;

    private static bool Has(string text, string words) => text.Contains(words, StringComparison.Ordinal);
}
