namespace Hive.Objects;

/// <summary>Finds the name that a user probably meant.</summary>
public static class Spelling
{
    private const int LongestName = 100;

    /// <summary>The most similar name. Null if more than half of its letters differ. Case does not matter.</summary>
    public static string? Nearest(string written, IEnumerable<string> names) => written.Length > LongestName ? null : names
        .Select(name => (Name: name, Distance: Distance(written, name)))
        .Where(candidate => candidate.Distance * 2 <= Math.Max(candidate.Name.Length, written.Length))
        .OrderBy(candidate => candidate.Distance).Select(candidate => candidate.Name).FirstOrDefault();

    /// <summary>The Levenshtein distance.</summary>
    private static int Distance(string left, string right)
    {
        int[] row = [.. Enumerable.Range(0, right.Length + 1)];
        foreach (char letter in left)
        {
            int diagonal = row[0]++;
            for (int i = 1; i < row.Length; i++)
            {
                int replaced = diagonal + (char.ToUpperInvariant(letter) == char.ToUpperInvariant(right[i - 1]) ? 0 : 1);
                diagonal = row[i];
                row[i] = Math.Min(replaced, Math.Min(row[i], row[i - 1]) + 1);
            }
        }
        return row[^1];
    }
}
