using System.Globalization;
using Hive.Client.Etcd;
using Hive.Configuration;
using Hive.Etcd.Import;
using Hive.Etcd.Services.Maintenance;
using Hive.Platform;
using Hive.Store;
using Hive.Transfer;

namespace Hive.Backups;

/// <summary>Saves, reads and describes a file with the whole state.</summary>
internal static class SnapshotFile
{
    /// <summary>
    /// Saves a snapshot. The file has a temporary name until it is complete, verified and durable.
    /// So a file with the final name is always valid.
    /// </summary>
    /// <returns>The saved state.</returns>
    public static async Task<KeyValueStore> SaveAsync(EtcdClient client, string file, IReporter reporter, CancellationToken cancellation)
    {
        string part = file + ".part";
        try
        {
            await using (FileStream to = PrivateFiles.Open(part, FileMode.Create))
            {
                using var progress = reporter.Progress("saved");
                await new SnapshotClient(client).SaveAsync(to, progress.Tell, cancellation);
            }
            KeyValueStore state = Read(part, reporter, CancellationToken.None).State;
            WholeFiles.Place(part, file);
            return state;
        }
        finally
        {
            File.Delete(part);
        }
    }

    /// <exception cref="UsageException">The file is missing or damaged. The message describes the
    /// damage and its place.</exception>
    /// <returns>The state, and further facts if the file comes from etcd.</returns>
    public static (KeyValueStore State, EtcdOrigin? Etcd) Read(string file, IReporter reporter, CancellationToken cancellation)
    {
        try
        {
            using FileStream from = UserFile.Open(file);
            using var progress = reporter.Progress("read");
            if (!from.CanSeek) throw new UsageException($"{file} is a pipe; write the snapshot to a file first");
            long length = from.Length;
            SnapshotReading reading = SnapshotFileReader.Read(from, read =>
            {
                cancellation.ThrowIfCancellationRequested();
                progress.Tell(read, length - read);
            });
            if (reading.Etcd is { } etcd) EtcdImport.WarnOfMissingChecksum(file, etcd, reporter);
            return (reading.Store ?? throw new UsageException($"{file} {reading.Problem}"), reading.Etcd);
        }
        catch (OutOfMemoryException)
        {
            throw new UsageException($"{file} does not fit into the {MemoryBudget.OfProcess().Bytes >> 20} MiB of memory that this "
                + "process may use. Hive keeps the whole store in memory, so use machines with more");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{file} cannot be read: {(failure as UserFileException)?.Reason ?? failure.Message}");
        }
    }

    /// <summary>Describes the content of a state.</summary>
    public static string Describe(KeyValueStore state, EtcdOrigin? etcd = null) => etcd is not null
        ? EtcdImport.Describe(state, etcd)
        : string.Create(CultureInfo.InvariantCulture, $"revision {state.Revision}, {state.Snapshot().KeyCount} keys, as of {Time(state)}");

    public static string Time(KeyValueStore state) =>
        state.LastStamp.Wall.Ticks <= DateTime.UnixEpoch.Ticks
            ? "no time known"
            : new DateTime(state.LastStamp.Wall.Ticks, DateTimeKind.Utc).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
