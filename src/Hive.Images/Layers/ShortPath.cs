using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Layers;

/// <summary>
/// Stands for a path of any length until it is disposed. The kernel takes at most 4,096 bytes, so
/// the first folders of a longer path are replaced with an open handle.
/// </summary>
internal sealed class ShortPath : IDisposable
{
    /// <summary>A character takes at most three bytes.</summary>
    private const int MostCharacters = 1300;

    private readonly SafeFileHandle? _folder;

    public ShortPath(string path)
    {
        while (path.Length > MostCharacters)
        {
            int cut = path.LastIndexOf('/', MostCharacters);
            // The next name alone is too long. The kernel reports that.
            if (cut < MostCharacters / 2) break;
            if (FileCalls.Find(path[..cut]) is not { IsFolder: true })
            {
                // This fails for the same reason as the whole path.
                path = path[..cut] + "/missing";
                break;
            }
            using SafeFileHandle? outer = _folder;
            _folder = PathCalls.Open(null, path[..cut], PathCalls.DirectoryOnly);
            path = DirectoryHandle.PathOf(_folder) + path[cut..];
        }
        Text = path;
    }

    public string Text { get; }

    public void Dispose() => _folder?.Dispose();
}
