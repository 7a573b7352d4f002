using System.Globalization;

namespace Hive.Platform;

/// <summary>
/// An audit log on disk with one line per event. Only the owner can read its files. When a file is
/// full, a new one is started; only the newest files are kept.
/// </summary>
public sealed class AuditFile : IDisposable
{
    private const string Current = "audit.log";
    private readonly Lock _gate = new();
    private readonly string _folder;
    private readonly long _fileBytes;
    private readonly int _filesKept;
    private FileStream _file;

    /// <param name="fileBytes">Maximum size of a file.</param>
    /// <param name="filesKept">Number of full files that are kept.</param>
    public AuditFile(string folder, long fileBytes = 100L << 20, int filesKept = 10)
    {
        (_folder, _fileBytes, _filesKept) = (folder, fileBytes, filesKept);
        PrivateFiles.CreateFolder(folder);
        _file = Open();
    }

    /// <summary>
    /// Appends a line, which must end with a line feed. When it returns, the operating system has
    /// the data.
    /// </summary>
    /// <exception cref="IOException">The disk is full or broken.</exception>
    public void Append(ReadOnlySpan<byte> line)
    {
        lock (_gate)
        {
            if (_file.Length > 0 && _file.Length + line.Length > _fileBytes) BeginNext();
            _file.Write(line);
            _file.Flush();
        }
    }

    public void Dispose() => _file.Dispose();

    private FileStream Open()
    {
        FileStream file = PrivateFiles.Open(Path.Combine(_folder, Current), FileMode.OpenOrCreate);
        file.Seek(0, SeekOrigin.End);
        return file;
    }

    private void BeginNext()
    {
        _file.Dispose();
        string[] closed = [.. Directory.EnumerateFiles(_folder, "audit-*.log").Order(StringComparer.Ordinal)];
        long last = closed.Length > 0 && long.TryParse(Path.GetFileNameWithoutExtension(closed[^1])["audit-".Length..], NumberStyles.None,
            CultureInfo.InvariantCulture, out long number) ? number : 0;
        WholeFiles.Rename(Path.Combine(_folder, Current),
            Path.Combine(_folder, string.Create(CultureInfo.InvariantCulture, $"audit-{last + 1:D8}.log")),
            Durability.Cache("the lines are in the file under either name"));
        foreach (string old in closed.SkipLast(_filesKept - 1)) File.Delete(old);
        _file = Open();
    }
}
