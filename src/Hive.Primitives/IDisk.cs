namespace Hive.Primitives;

/// <summary>
/// The results of disk operations that a running member must handle. All other failures throw an
/// <see cref="IOException"/> and are fatal.
/// </summary>
public enum DiskStatus : byte
{
    Ok = 0,

    /// <summary>The device is full. The new data was not written, or not completely.</summary>
    NoSpace,
}

/// <summary>
/// The file system as the journal and snapshots use it. It is synchronous and small, so that a
/// simulator can replace it with a disk that loses, corrupts or misplaces writes. Paths are
/// relative, use '/', and never leave the root. A failed sync throws, because the content of the
/// device is unknown afterwards and the member must stop.
/// </summary>
public interface IDisk
{
    /// <summary>Creates a directory and its parents. Existing ones are not an error.</summary>
    DiskStatus CreateDirectory(string path);

    /// <summary>
    /// File names (without directory) in a directory, in ordinal order. Empty if the directory does
    /// not exist.
    /// </summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Opens an existing file. Returns null if there is none.</summary>
    IDiskFile? Open(string path, bool writable);

    /// <summary>
    /// Creates or empties a file, with this many bytes allocated. They read as zero. If there is no
    /// space, no file is left behind.
    /// </summary>
    DiskStatus Create(string path, long preallocateBytes, out IDiskFile? file);

    /// <summary>
    /// Renames a file atomically and replaces any existing target. Durable after
    /// <see cref="SyncDirectory"/>.
    /// </summary>
    void Rename(string from, string to);

    /// <summary>
    /// Deletes a file. A missing file is not an error. Durable after <see cref="SyncDirectory"/>.
    /// </summary>
    void Delete(string path);

    /// <summary>Makes creations, renames and deletions in a directory durable.</summary>
    void SyncDirectory(string path);

    /// <summary>Free space in bytes.</summary>
    long FreeBytes();
}

/// <summary>An open file. Any number of reads may run in parallel with one write.</summary>
public interface IDiskFile : IDisposable
{
    long Length { get; }

    /// <summary>
    /// Reads from an offset until the buffer is full or the file ends. Returns the number of bytes
    /// read.
    /// </summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>Writes all bytes in one system call. Durable only after <see cref="SyncData"/>.</summary>
    DiskStatus Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Calls fdatasync. When it returns, the content is on the device and can be read again after a
    /// crash.
    /// </summary>
    void SyncData();
}
