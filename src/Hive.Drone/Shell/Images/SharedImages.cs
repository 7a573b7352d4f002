using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Remembers images that were loaded onto this node by <c>hive image push</c>. Other nodes may
/// fetch only these images, and the node's status lists them. There is one file for each image.
/// </summary>
internal sealed class SharedImages(string folder)
{
    /// <summary>Maximum number of listed images, as in a kubelet's node status.</summary>
    private const int Listed = 50;

    /// <summary>Raised when an image was added or removed.</summary>
    public event Action? Changed;

    public void Add(string name, long bytes)
    {
        WholeFiles.CreateFolder(folder);
        WholeFiles.Write(PathOf(name), string.Create(CultureInfo.InvariantCulture, $"{name}\n{bytes}"), WholeFiles.Public);
        Changed?.Invoke();
    }

    public void Remove(string name)
    {
        if (Contains(name)) File.Delete(PathOf(name));
        Changed?.Invoke();
    }

    public IEnumerable<string> Names() => List(int.MaxValue).Select(image => image.Names[0]);

    public bool Contains(string name) => File.Exists(PathOf(name));

    /// <summary>The images for the node's status, newest first.</summary>
    public ImmutableArray<ContainerImage> List(int most = Listed) => !Directory.Exists(folder) ? [] :
    [
        .. new DirectoryInfo(folder).EnumerateFiles().Where(file => file.Extension != WholeFiles.Unfinished)
            .OrderByDescending(file => file.LastWriteTimeUtc).Take(most)
            .Select(file => SystemFile.ReadText(file.FullName).Split('\n')).Where(lines => lines.Length == 2)
            .Select(lines => new ContainerImage { Names = [lines[0]], SizeBytes = long.Parse(lines[1], CultureInfo.InvariantCulture) }),
    ];

    private string PathOf(string name) => Path.Combine(folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name))));
}
