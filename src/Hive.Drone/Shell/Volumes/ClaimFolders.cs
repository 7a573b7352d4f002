using Hive.Images;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Microsoft.Extensions.Logging;

namespace Hive.Drone.Shell;

/// <summary>The folders of Hive's own persistent volumes, below the drone's data directory.</summary>
internal sealed class ClaimFolders(string dataDirectory) : IClaimFolders
{
    private const UnixFileMode Everybody = (UnixFileMode)0b111_111_111;

    /// <summary>A folder has this prefix while it is made or removed, so that no pod gets half a volume.</summary>
    private const string Unfinished = ".unfinished-";

    private readonly string _root = Path.Combine(dataDirectory, "claims");
    private readonly Gates _gates = new();

    public static VolumeException Missing(string folder, string claim) =>
        new($"{folder} {MessageParts.FolderIsMissing(claim)}; mount its disk, "
            + "or load its backup with `hive backup restore node`. If you create the folder, the pod starts without data");

    /// <summary>The room for a load, which leaves a reserve free.</summary>
    public long FreeBytes =>
        Math.Max(0, ((DiskCalls.SpaceAt(_root) ?? DiskCalls.SpaceAt(dataDirectory))?.AvailableBytes ?? 0) - ImageLimits.ReservedBytes);

    public ClaimSnapshots Snapshots => field ??= new ClaimSnapshots(this, dataDirectory);

    /// <summary>Set before the drone's loops start.</summary>
    public IStandbyFolders? Standby { get; set; }

    public IStandbyGate? Gate { get; set; }

    /// <summary>Runs work on a folder while that is not made, filled or removed.</summary>
    public Task ExclusivelyAsync(string name, Func<Task> work) => _gates.RunAsync(name, work);

    public string FolderOf(string handle) => Path.Combine(_root, Path.GetFileName(handle));

    public bool HasFolder(string path) => Directory.Exists(path);

    public bool Exists(string path) => Path.Exists(path);

    public string? ReadLink(string path) => new FileInfo(path).LinkTarget;

    public void Link(string path, string target) => VolumeLinks.Create(path, target);

    public LinkAnswer<T> Keep<T>(string path, string kind, string name, LinkAnswer<T> answer) where T : HiveObject, new() =>
        new KeptObjects(Path.GetFullPath(Path.Combine(path, "..", "..", "objects"))).Complete(kind, name, answer);

    public IEnumerable<string> Names() => AllNames().Where(LocalStorage.IsFolderName);

    /// <summary>Makes the folder of a volume that no container has used yet: empty, or as a copy of another.</summary>
    /// <param name="pauseLimit">For the pods of the original.</param>
    /// <returns>Why the copy is not that of one moment, or null.</returns>
    public async Task<string?> CreateAsync(CSIPersistentVolumeSource volume, TimeSpan pauseLimit, CancellationToken cancellation)
    {
        string handle = volume.VolumeHandle;
        string? change = null;
        async Task CloneAsync(string unfinished)
        {
            if (volume.VolumeAttributes.Get(LocalStorage.CopyOf) is not { } original) return;
            change = await Snapshots.CloneAsync(original, unfinished, pauseLimit, cancellation);
        }
        await _gates.RunAsync(handle, () => Directory.Exists(FolderOf(handle)) ? Task.CompletedTask : BuildAsync(handle, CloneAsync));
        return change;
    }

    /// <summary>Lends a path beside the volumes, at which the work may create a folder. That is deleted afterwards.</summary>
    public Task WithScratchAsync(Func<string, Task> work)
    {
        string name = $"snapshot-{Guid.NewGuid():N}";
        return _gates.RunAsync(name, async () =>
        {
            try
            {
                await work(UnfinishedOf(name));
            }
            finally
            {
                await LongWork.RunAsync(() => FileTree.Delete(UnfinishedOf(name)));
            }
        });
    }

    /// <summary>Makes a folder that is missing or empty. It gets its name only if <paramref name="fill"/> succeeds.</summary>
    public Task FillAsync(string name, Action<string> fill) => _gates.RunAsync(name, () =>
    {
        string folder = FolderOf(name);
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
        {
            throw new VolumeException($"{folder} has data already, which is never overwritten");
        }
        return BuildAsync(name, unfinished => LongWork.RunAsync(() => fill(unfinished)));
    });

    /// <summary>Deletes a folder, if it exists. Of a link, only the link is deleted.</summary>
    public Task RemoveAsync(string name) => _gates.RunAsync(name, () => LongWork.RunAsync(() =>
    {
        string folder = FolderOf(name), unfinished = UnfinishedOf(name);
        if (Mounts.Below(folder) is [var mount, ..]) throw new MountsKeptException([mount]);
        FileTree.Delete(unfinished);
        if (DiskCalls.FactsOf(folder) is null) return;
        WholeFiles.Rename(folder, unfinished);
        FileTree.Delete(unfinished);
    }));

    /// <summary>Deletes what a crash has left of folders that were being made or removed.</summary>
    public async Task SweepAsync(ILogger log)
    {
        foreach (string name in AllNames().Where(name => name.StartsWith(Unfinished, StringComparison.Ordinal)))
        {
            try
            {
                await _gates.RunAsync(name[Unfinished.Length..], () => LongWork.RunAsync(() => FileTree.Delete(FolderOf(name))));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                log.Notice($"{FolderOf(name)} is not needed, but cannot be deleted: {failure.Message}");
            }
        }
    }

    private IEnumerable<string> AllNames() => Directory.Exists(_root)
        ? Directory.GetDirectories(_root).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal)
        : [];

    private string UnfinishedOf(string handle) => Path.Combine(_root, Unfinished + Path.GetFileName(handle));

    private async Task BuildAsync(string handle, Func<string, Task> fill)
    {
        // A volume of the class standby is filled inside its image.
        string? inside = Standby?.IsLinked(handle) == true ? ReadLink(FolderOf(handle)) : null;
        if (inside is not null && !Directory.Exists(inside)) throw new VolumeException($"the image of {handle} is not mounted");
        string unfinished = inside is null ? UnfinishedOf(handle) : inside + Unfinished;
        FileTree.Delete(unfinished);
        Directory.CreateDirectory(unfinished);
        try
        {
            File.SetUnixFileMode(unfinished, Everybody);
            await fill(unfinished);
            // The kernel replaces only an empty folder.
            WholeFiles.Rename(unfinished, inside ?? FolderOf(handle));
        }
        catch
        {
            await LongWork.RunAsync(() => FileTree.Delete(unfinished));
            throw;
        }
    }
}
