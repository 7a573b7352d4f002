using System.Diagnostics;
using Hive.Commands.Health;
using Hive.Platform;

namespace Hive.Doctor;

/// <summary>
/// Measures how long the disk needs to make a small write durable. Every client write waits for
/// this on a majority of the queens.
/// </summary>
internal sealed class DiskCheck : ICheck
{
    private const int Writes = 100, WriteBytes = 4096;
    private const long LowBytes = 2L << 30;

    /// <summary>etcd's recommendation for the 99th percentile.</summary>
    private static readonly TimeSpan Good = TimeSpan.FromMilliseconds(10);

    /// <summary>Above this, a slow write sometimes looks like a failed leader.</summary>
    private static readonly TimeSpan Bearable = TimeSpan.FromMilliseconds(100);

    public Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        string folder = patient.ExistingFolder;
        long free = new DriveInfo(folder).AvailableFreeSpace;
        return Task.FromResult<IReadOnlyList<Finding>>(
        [
            Speed(folder),
            free >= LowBytes
                ? new Finding("disk space", Verdict.Ok, $"{free >> 30} GiB are free in {folder}")
                : new Finding("disk space", Verdict.Warning, $"{free >> 20} MiB are free in {folder}",
                    "free some space: a queen with a full disk cannot accept writes"),
        ]);
    }

    private static Finding Speed(string folder)
    {
        string file = Path.Combine(folder, $".hive-doctor-{Environment.ProcessId}");
        try
        {
            TimeSpan[] taken = [.. Measure(file).Order()];
            TimeSpan middle = taken[Writes / 2], slow = taken[Writes * 99 / 100];
            string found =
                $"a durable write takes {middle.TotalMilliseconds:0.0} ms, 1 in 100 takes {slow.TotalMilliseconds:0.0} ms or more";
            if (slow <= Good) return new Finding("disk speed", Verdict.Ok, found);
            return new Finding("disk speed", slow <= Bearable ? Verdict.Warning : Verdict.Bad, found,
                "put the data of queens on a local SSD that no other program uses heavily");
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return new Finding("disk speed", Verdict.Warning, $"{folder} cannot be written to: {refused.Message}",
                "run the doctor as the user who runs Hive");
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static List<TimeSpan> Measure(string file)
    {
        var taken = new List<TimeSpan>(Writes);
        using FileStream to = PrivateFiles.Open(file, FileMode.Create);
        byte[] block = new byte[WriteBytes];
        for (int i = 0; i < Writes; i++)
        {
            long start = Stopwatch.GetTimestamp();
            RandomAccess.Write(to.SafeFileHandle, block, (long)i * WriteBytes);
            RandomAccess.FlushToDisk(to.SafeFileHandle);
            taken.Add(Stopwatch.GetElapsedTime(start));
        }
        return taken;
    }
}
