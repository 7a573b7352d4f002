using System.Formats.Tar;

namespace Hive.Commands.Streams;

/// <summary>
/// The archive and the script by which <c>hive cp</c> writes into a container. The script unpacks into
/// a temporary folder, and replaces files only if the archive's last entry has arrived.
/// </summary>
internal static class CopyUpload
{
    /// <summary>
    /// With <c>-o</c>, the files belong to the container's user. With containerd, a command hangs if
    /// it leaves input unread.
    /// </summary>
    private const string Script = """
        merge() {
          for file in "$1"/* "$1"/.[!.]* "$1"/..?*; do
            if [ -d "$file" ] && [ ! -L "$file" ] && [ -d "$2/${file##*/}" ]; then
              merge "$file" "$2/${file##*/}" || return
            elif [ -e "$file" ] || [ -L "$file" ]; then
              mv -f "$file" "$2/" || return
            fi
          done
        }
        stage="$0/.hive-cp-$1"
        mkdir "$stage" && tar -xof - -C "$stage" && [ -d "$stage/complete" ] && merge "$stage/files" "$0"
        code=$?
        rm -rf "$stage"
        cat >/dev/null
        exit $code
        """;

    public static string[] CommandFor(string folder) => ["sh", "-c", Script, folder, $"{Guid.NewGuid():n}"];

    /// <param name="name">The name in the target folder. A dot means the content of the source.</param>
    public static async Task PackAsync(string source, string name, Stream archive, CancellationToken cancellation)
    {
        await using var tar = new TarWriter(archive, TarEntryFormat.Gnu, leaveOpen: true);
        if (name == ".") await AddContentAsync(tar, source, "files", cancellation);
        else await AddAsync(tar, source, $"files/{name}", cancellation);
        await tar.WriteEntryAsync(new GnuTarEntry(TarEntryType.Directory, "complete"), cancellation);
    }

    private static async Task AddAsync(TarWriter tar, string path, string name, CancellationToken cancellation)
    {
        await tar.WriteEntryAsync(path, name, cancellation);
        bool isFolder = new DirectoryInfo(path) is { Exists: true, LinkTarget: null };
        if (isFolder) await AddContentAsync(tar, path, name, cancellation);
    }

    private static async Task AddContentAsync(TarWriter tar, string folder, string name, CancellationToken cancellation)
    {
        foreach (string inner in Directory.GetFileSystemEntries(folder))
        {
            await AddAsync(tar, inner, $"{name}/{Path.GetFileName(inner)}", cancellation);
        }
    }
}
