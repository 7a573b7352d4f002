using System.Globalization;

namespace Hive.TestKit;

/// <summary>
/// Changes the wall clock of one process with libfaketime. Only CLOCK_REALTIME changes.
/// CLOCK_MONOTONIC, which .NET's Stopwatch and therefore log time use, stays right, as on a machine
/// whose clock is set.
/// </summary>
public sealed class FalseClock
{
    /// <summary>Interval in seconds at which the library reads its control file.</summary>
    public const int NoticeSeconds = 1;

    /// <summary>Path of the library within the system's library folders.</summary>
    public const string Library = "faketime/libfaketimeMT.so.1";

    private readonly string _control;

    public FalseClock(string control)
    {
        _control = control;
        Set(TimeSpan.Zero);
    }

    /// <summary>The command line that starts a program with this clock.</summary>
    public (string Program, string[] Arguments) Wrap(string program, string[] arguments) =>
        ("env",
        [
            // Without the last two variables, waiting with a time-out does not work in .NET.
            $"LD_PRELOAD={FindLibrary()}", $"FAKETIME_TIMESTAMP_FILE={_control}",
            string.Create(CultureInfo.InvariantCulture, $"FAKETIME_CACHE_DURATION={NoticeSeconds}"),
            "DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", program, .. arguments,
        ]);

    /// <summary>Sets how far the wall clock deviates.</summary>
    public void Set(TimeSpan off)
    {
        // A name of its own, because two faults may set this clock at the same time.
        string next = $"{_control}.{Guid.NewGuid():N}";
        File.WriteAllText(next, string.Create(CultureInfo.InvariantCulture,
            $"{(off < TimeSpan.Zero ? "-" : "+")}{Math.Abs(off.TotalSeconds):0.###}\n"));
        File.Move(next, _control, overwrite: true);
    }

    /// <summary>The library's path. Null if it is not installed.</summary>
    public static string? FindLibrary() =>
        new[] { "/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib", "/usr/lib64" }.Select(
            folder => Path.Combine(folder, Library)).FirstOrDefault(File.Exists);
}
