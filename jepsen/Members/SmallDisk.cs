using System.Globalization;

namespace Hive.Jepsen.Members;

/// <summary>
/// A separate file system for one data directory, which can be filled up. It is in memory. It
/// survives a restart of the process, but not an unmount.
/// </summary>
internal sealed class SmallDisk(string folder)
{
    /// <summary>The file that fills the disk.</summary>
    public const string BallastName = "ballast";

    private const long Mebibyte = 1 << 20;
    private const long SizeMebibytes = 256;

    private string Ballast => Path.Combine(folder, BallastName);

    public async Task MountAsync()
    {
        Directory.CreateDirectory(folder);
        await Tool.RunAsync("mount", "-t", "tmpfs", "-o",
            string.Create(CultureInfo.InvariantCulture, $"size={SizeMebibytes}m,mode=0700"), "tmpfs", folder);
    }

    /// <summary>Uses all free space except <paramref name="leftBytes"/>.</summary>
    public async Task FillAsync(long leftBytes)
    {
        long free = new DriveInfo(folder).AvailableFreeSpace - leftBytes;
        if (free >= Mebibyte) await Tool.TryAsync("fallocate", "-l", free.ToString(CultureInfo.InvariantCulture), Ballast);
    }

    public void Free() => File.Delete(Ballast);

    public Task UnmountAsync() => Tool.TryAsync("umount", "-l", folder);
}
