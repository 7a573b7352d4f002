using Hive.Platform;

namespace Hive.Images.Volumes.Snapshots;

/// <summary>
/// The state of one folder. Files that are likely to change are staged. All others are read in place,
/// and their ctime proves afterwards that they have not changed since before the moment of the snapshot.
/// </summary>
internal sealed class FolderSnapshot(string folder, StagingArea area, StagingScope scope)
{
    private readonly bool _trustsStamps = ContentCalls.HasReliableStamps(folder);
    private readonly StagedFile _top = new();

    /// <summary>The begin of the last survey.</summary>
    private TimeSpan? _quietSince;

    /// <summary>Stages the files that have changed recently, older ones up to a size, and the lists of the folders.</summary>
    public void StageNewest(long quietBytes, long listMemory, CancellationToken cancellation)
    {
        var survey = FolderSurvey.Run(folder, scope.MostEntries, listMemory, cancellation);
        TimeSpan recent = survey.Began - StagingScope.Recent;
        _quietSince = survey.Began;

        // A pass visits the files of a folder in this order, so the busiest ones get their room first.
        foreach (FolderSurvey.Candidate candidate in survey.NewestFirst)
        {
            bool isRecent = candidate.Stamp.HasChangedSince(recent);
            if (!isRecent && candidate.UsedBytes > quietBytes) continue;
            if (!isRecent) quietBytes -= candidate.UsedBytes;
            Choose(candidate.Name);
        }

        // Any folder may get a new file. With its list staged, a file that is younger than the moment is simply not in the copy.
        foreach (string name in survey.Folders) Choose(name);
        Refresh(isPaused: false, cancellation);
    }

    /// <summary>Updates the staged files. Returns the name of one that had changed, or null.</summary>
    public string? Refresh(bool isPaused, CancellationToken cancellation)
    {
        if (scope.MostEntries == 0) return null;
        var pass = new StagingPass(area, _trustsStamps, isPaused, cancellation);
        using VolumeFile top = VolumeFile.OpenTop(folder);
        pass.Refresh(_top, top);
        return pass.FirstChanged;
    }

    /// <summary>Returns the name of a staged entry that has another stamp by now, or null.</summary>
    public string? FindStale()
    {
        using VolumeFile top = VolumeFile.OpenTop(folder);
        return FindStale(_top, top, top.Name);
    }

    /// <summary>Passes on all entries. Returns the name of one that was read in place and had changed, or null.</summary>
    public string? Read(EntryWriter write, CancellationToken cancellation)
    {
        Invariant.Check(_quietSince is not null);
        var reader = new VolumeReader(write, cancellation) { QuietSince = _quietSince.Value };
        reader.Read(folder, _top);
        return reader.FirstChanged;
    }

    private static string? FindStale(StagedFile staged, VolumeFile? live, string name)
    {
        if (live is null) return name;
        FileStatus status = live.ReadStatus();
        if (staged.Entry is { } entry && entry.Stamp != FileStamp.Of(status)) return name;
        foreach ((string inner, StagedFile child) in staged.Children)
        {
            using VolumeFile? file = status.Type == UnixFileType.Directory ? live.TryOpen(inner) : null;
            if (FindStale(child, file, $"{name}/{inner}") is { } stale) return stale;
        }
        return null;
    }

    private void Choose(string name)
    {
        StagedFile at = _top;
        foreach (string part in name.Split('/').Skip(1))
        {
            at.Children.TryAdd(part, new StagedFile());
            at = at.Children[part];
        }
    }
}
