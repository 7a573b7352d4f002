namespace Hive.Testing;

/// <summary>Names for tests that share a server. Unlike short random ones, no two of one process are equal.</summary>
public static class UniqueName
{
    private static int _last;

    /// <summary>Returns the prefix with five digits.</summary>
    public static string Next(string prefix) => FormattableString.Invariant($"{prefix}{Interlocked.Increment(ref _last):00000}");
}
