using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes.Snapshots;

/// <summary>Finds the entries of a folder that have changed last, because they are the likeliest to change again.</summary>
internal sealed class FolderSurvey
{
    private const int BlockBytes = 512;

    /// <summary>Bounds the memory for paths that a pod has made very long.</summary>
    private const int CharactersForEntry = 256;

    /// <summary>The kernel takes the times of files from a clock that lags by at most 10 ms.</summary>
    private static readonly TimeSpan ClockLag = TimeSpan.FromMilliseconds(25);

    private readonly PriorityQueue<Candidate, TimeSpan> _newest = new();
    private readonly int _most;
    private long _characters;

    private FolderSurvey(int most) => _most = most;

    /// <summary>A file whose stamp is older than this has not changed since the survey saw it.</summary>
    public TimeSpan Began { get; } = FileStamp.Now;

    public IEnumerable<Candidate> NewestFirst => _newest.UnorderedItems.OrderByDescending(one => one.Priority).Select(one => one.Element);

    /// <param name="most">The maximum length of <see cref="NewestFirst"/>.</param>
    public static FolderSurvey Run(string folder, int most, CancellationToken cancellation)
    {
        var survey = new FolderSurvey(most);
        cancellation.WaitHandle.WaitOne(ClockLag);
        using VolumeFile top = VolumeFile.OpenTop(folder);
        survey.Visit(top, cancellation);
        return survey;
    }

    private void Visit(VolumeFile file, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        FileStatus status = file.ReadStatus();
        Consider(new Candidate(file.Name, FileStamp.Of(status), status.Blocks * BlockBytes));
        if (status.Type == UnixFileType.Regular)
        {
            using SafeFileHandle content = file.OpenContent();
            ContentCalls.TrySettle(content);
        }
        if (status.Type != UnixFileType.Directory) return;
        foreach (string name in file.List())
        {
            using VolumeFile? inner = file.TryOpen(name);
            if (inner is not null) Visit(inner, cancellation);
        }
    }

    private void Consider(Candidate candidate)
    {
        bool hasTrueTime = candidate.Stamp.HasChangedSince(TimeSpan.Zero);
        _newest.Enqueue(candidate, hasTrueTime ? candidate.Stamp.ChangedAt : TimeSpan.Zero);
        _characters += candidate.Name.Length;
        while (_newest.Count > _most || _characters > _most * CharactersForEntry)
        {
            _characters -= _newest.Dequeue().Name.Length;
        }
    }

    internal sealed record Candidate(string Name, FileStamp Stamp, long UsedBytes);
}
