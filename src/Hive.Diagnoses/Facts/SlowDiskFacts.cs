using System.Globalization;

namespace Hive.Diagnoses;

/// <summary>A queen whose disk has been slow for seconds.</summary>
/// <param name="Milliseconds">The longest time that a recent write has waited.</param>
public sealed record SlowDiskFacts(string Queen, long Milliseconds)
{
    public const string Advice = "look for other load on the storage, such as a backup, or give the queens faster disks";

    public Vital Judge()
    {
        string seconds = (Milliseconds / 1000.0).ToString("0.0", CultureInfo.InvariantCulture);
        string found = $"the disk of {Queen} is slow: writes wait up to {seconds} s";
        return new Vital("queen-slow-disk", Severity.Warning, "its disk is slow", found, Advice);
    }
}
