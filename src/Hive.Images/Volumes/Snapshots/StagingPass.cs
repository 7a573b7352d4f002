using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes.Snapshots;

/// <summary>Brings the staged files of one folder up to date, once. It visits no other files.</summary>
/// <param name="trustsStamps">See <see cref="ContentCalls.HasReliableStamps"/>.</param>
/// <param name="isPaused">True while the writers wait. The pass then does not wait for the disk to settle files.</param>
internal sealed class StagingPass(StagingArea area, bool trustsStamps, bool isPaused, CancellationToken cancellation)
{
    private const int BlockBytes = 512;
    private const int EntryMemory = 500, NameMemory = 32;

    /// <summary>A younger stamp proves nothing, because a second write can get the same time, and a direct write can still run.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(2);

    /// <summary>The first entry that differed from its staged version. Null if none did.</summary>
    public string? FirstChanged { get; private set; }

    /// <param name="isNew">True if the name has appeared in a staged folder. All that lies below it is staged too.</param>
    public void Refresh(StagedFile staged, VolumeFile live, bool isNew = false)
    {
        cancellation.ThrowIfCancellationRequested();
        FileStatus status = live.ReadStatus();
        VolumeEntry? before = staged.Entry;
        bool isCurrent = staged.IsSettled && before?.Stamp == FileStamp.Of(status);
        if (!isCurrent && !staged.IsGivenUp) Stage(staged, live);

        foreach ((string name, StagedFile child) in staged.Children)
        {
            using VolumeFile? inner = status.Type == UnixFileType.Directory ? live.TryOpen(name) : null;
            if (inner is not null) Refresh(child, inner);
            else Forget(staged, name, live.Name);
        }
        if (isCurrent || (before is null && !isNew)) return;

        // A folder that has taken the place of another has only new content, however old that is.
        bool isSameFolder = before?.Stamp.Identity == staged.Entry?.Stamp.Identity;
        AddNewNames(staged, live, isSameFolder ? before : null);
    }

    /// <summary>The memory of a staged entry without its link, attributes and list.</summary>
    public static long MemoryOfEntry(string path) => EntryMemory + (2L * path.Length);

    /// <summary>The memory of one name in the list of a staged folder.</summary>
    public static long MemoryOfName(string name) => NameMemory + (2L * name.Length);

    private static long MemoryOf(VolumeEntry? entry)
    {
        if (entry?.Item is not { } item) return entry is null ? 0 : EntryMemory;
        long attributes = item.Attributes.Sum(one => NameMemory + (2L * one.Name.Length) + one.Value.Length);
        return MemoryOfEntry(item.Name) + (2L * item.Link.Length) + entry.Names.Sum(MemoryOfName) + attributes;
    }

    private void AddNewNames(StagedFile folder, VolumeFile live, VolumeEntry? before)
    {
        foreach (string name in folder.Entry?.Names ?? [])
        {
            if (folder.Children.ContainsKey(name) || before?.Lists(name) == true) continue;
            using VolumeFile? inner = live.TryOpen(name);
            var child = new StagedFile();
            if (inner is not null) Refresh(child, inner, isNew: true);
            if (!child.IsGivenUp) folder.Children.Add(name, child);
        }
    }

    private void Stage(StagedFile staged, VolumeFile live)
    {
        TimeSpan began = FileStamp.Now;
        VolumeEntry entry = live.ReadEntry();
        bool looksSame = staged.Entry?.Stamp == entry.Stamp && staged.Entry.Names.AsSpan().SequenceEqual(entry.Names);
        if (!looksSame) FirstChanged ??= live.Name;
        if (!area.TryRemember(MemoryOf(entry) - MemoryOf(staged.Entry)))
        {
            GiveUp(staged);
            return;
        }
        staged.Entry = entry;
        staged.IsSettled = false;
        bool isSettled = !entry.Stamp.HasChangedSince(began - SettlingTime);
        if (entry.IsFile)
        {
            using SafeFileHandle source = live.OpenContent();
            isSettled &= trustsStamps && !isPaused && ContentCalls.TrySettle(source);
            StageContent(staged, live, source, mustCompare: looksSame && !isPaused);
        }
        staged.IsSettled = isSettled;
    }

    private void StageContent(StagedFile staged, VolumeFile live, SafeFileHandle source, bool mustCompare)
    {
        long bytes = staged.Entry!.Stamp.Bytes;
        try
        {
            bool isFirst = staged.Copy is null;
            staged.Copy ??= area.AddFile();
            using SafeFileHandle target = StagingArea.OpenToWrite(staged.Copy);
            if (isFirst) DemandRoom(live, source, target);
            if (!mustCompare) area.Mirror.Replace(source, target, bytes, cancellation);
            else if (area.Mirror.Update(source, target, bytes, cancellation)) FirstChanged ??= live.Name;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The file is read in place. If the original is unreadable, that read reports it.
            area.LackedRoom = true;
            GiveUp(staged);
        }
    }

    /// <summary>Saves the work of a copy that cannot end. A reflink needs no room.</summary>
    private void DemandRoom(VolumeFile live, SafeFileHandle source, SafeFileHandle target)
    {
        if (area.HasRoomFor(live.ReadStatus().Blocks * BlockBytes)) return;
        bool isCloned = ContentCalls.TryClone(source, target);
        if (!isCloned) throw new IOException($"{live.Name} does not fit into the staging area");
    }

    private void Forget(StagedFile folder, string name, string folderName)
    {
        FirstChanged ??= $"{folderName}/{name}";
        GiveUpTree(folder.Children[name]);

        // A name that the staged folder still lists may come back, as SQLite's journal does.
        if (folder.Entry?.Lists(name) == true) folder.Children[name].Reset();
        else folder.Children.Remove(name);
    }

    private void GiveUpTree(StagedFile staged)
    {
        foreach (StagedFile child in staged.Children.Values) GiveUpTree(child);
        GiveUp(staged);
    }

    private void GiveUp(StagedFile staged)
    {
        area.TryRemember(-MemoryOf(staged.Entry));
        if (staged.Copy is not null) File.Delete(staged.Copy);
        staged.Copy = null;
        staged.Entry = null;
        staged.IsGivenUp = true;
    }
}
