namespace Hive;

/// <summary>
/// A reader found intact data that a later version of Hive wrote. The reader must stop and leave
/// the data as it is.
/// </summary>
/// <param name="found">Completes the sentence "... was written by a later version".</param>
public sealed class UnknownFormatException(string found) : Exception(
    $"{found} was written by a later version of Hive. Version {HiveVersion.Text} reads format level {(int)FormatTable.Newest} "
    + "and lower: install the newest version that this cluster has run")
{
    /// <summary>Refuses data that states a level above <see cref="FormatTable.Newest"/>.</summary>
    public static void ThrowIfAbove(int level, string what)
    {
        if (level > (int)FormatTable.Newest) throw new UnknownFormatException($"{what} needs format level {level}, and");
    }
}
