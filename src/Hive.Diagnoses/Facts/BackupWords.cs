namespace Hive.Diagnoses;

/// <summary>The problem of a backup is stored as one text, also by earlier releases. It may quote hooks and restic.</summary>
internal static class BackupWords
{
    /// <summary>The words before such output, each with what stands in its place. restic's words name the repository's address.</summary>
    private static readonly (string Start, string Ending)[] Quotes =
    [
        (" has failed: ", " has failed"),
        ("restic ", "restic has failed"),
        (" ended with ", " has failed"),
        ("://", "://..."),
    ];

    public static string WithoutOutput(string problem)
    {
        foreach ((string start, string ending) in Quotes)
        {
            int at = problem.IndexOf(start, StringComparison.Ordinal);
            if (at >= 0) problem = problem[..at] + ending;
        }
        return problem;
    }
}
