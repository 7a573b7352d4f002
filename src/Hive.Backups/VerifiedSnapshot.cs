using System.Globalization;
using Hive.Configuration;
using Hive.Etcd.Services.Maintenance;
using Hive.Platform;
using Hive.Primitives;
using Hive.Store;

namespace Hive.Backups;

/// <summary>Writes a queen's state as a file of <c>hive snapshot save</c>, and proves that the file gives this state again.</summary>
internal static class VerifiedSnapshot
{
    public const string Unfinished = ".part";

    /// <summary>The file has its name only when it is verified and durable.</summary>
    /// <exception cref="BackupException">The disk has too little room, or the file is not the state.</exception>
    /// <param name="makeRoom">Deletes something that the new file replaces. False if nothing is left to delete.</param>
    public static async Task WriteAsync(StoreSnapshot state, string file, Func<bool> makeRoom, CancellationToken cancellation)
    {
        string part = file + Unfinished, folder = Path.GetDirectoryName(file)!;
        try
        {
            await Task.Factory.StartNew(() =>
            {
                long bytes = SnapshotFileWriter.Measure(state, cancellation);
                while (DiskCalls.SpaceAt(folder) is { } disk && Shortage(disk, bytes) is { } shortage)
                {
                    if (!makeRoom()) throw new BackupException($"{folder}: {shortage}");
                }
                using FileStream to = PrivateFiles.Open(part, FileMode.Create);
                SnapshotFileWriter.Write(state, to, cancellation);
                to.Flush(flushToDisk: true);
            }, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            await VerifyAsync(state, part, cancellation);
            WholeFiles.Rename(part, file);
        }
        finally
        {
            File.Delete(part);
        }
    }

    /// <summary>Why the disk cannot take a snapshot. Null if it can. The queen needs room for its own snapshot and log too.</summary>
    public static string? Shortage(DiskSpace disk, long bytes)
    {
        long reserve = Math.Max(2 * bytes, ReserveOf(disk));
        return disk.AvailableBytes - bytes >= reserve ? null : string.Create(CultureInfo.InvariantCulture,
            $"a snapshot of {bytes >> 20} MiB would leave less than {reserve >> 20} MiB of the disk; free some space there");
    }

    public static long ReserveOf(DiskSpace disk) => Math.Min(disk.Bytes / 100 * BackupLimits.FreePercent, BackupLimits.FreeBytes);

    /// <summary>Runs in another process, because a second store would halve the memory that the queen has for its own.</summary>
    private static async Task VerifyAsync(StoreSnapshot state, string file, CancellationToken cancellation)
    {
        await using var check = new HelperProcess(HiveProgram.Again(["snapshot", "verify", file, "--output", "json"]));
        string told = await check.ReadOutputAsync(cancellation);
        if (await check.WaitAsync(cancellation) is not 0 and var code)
        {
            throw new BackupException($"the check of the new snapshot ended with {code}: {check.Errors}");
        }
        if ((string?)DeepJson.Parse(told)?["digest"] != state.Digest.Value.ToString("x16", CultureInfo.InvariantCulture))
        {
            throw new BackupException($"{file} gives another state than the one that was written; check the machine's disk and memory");
        }
    }
}
