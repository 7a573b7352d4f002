using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes.Snapshots;

/// <summary>Finds the entries of a folder that have changed last, because they are the likeliest to change again.</summary>
internal sealed class FolderSurvey
{
    private const int BlockBytes = 512;

    /// <summary>Bounds the memory for paths that a pod has made very long.</summary>
    private const int CharactersForEntry = 256;

    /// <summary>Bounds the pause, which reads the stamp of each staged folder twice.</summary>
    private const int MostFolders = 10_000;

    /// <summary>The kernel takes the times of files from a clock that lags by at most 10 ms.</summary>
    private static readonly TimeSpan ClockLag = TimeSpan.FromMilliseconds(25);

    private readonly PriorityQueue<Candidate, TimeSpan> _newest = new();
    private readonly PriorityQueue<(string Name, long Memory), TimeSpan> _folders = new();
    private readonly int _most;
    private readonly long _mostListMemory;
    private long _characters, _listMemory;

    private FolderSurvey(int most, long listMemory) => (_most, _mostListMemory) = (most, listMemory);

    /// <summary>A file whose stamp is older than this has not changed since the survey saw it.</summary>
    public TimeSpan Began { get; } = FileStamp.Now;

    public IEnumerable<Candidate> NewestFirst => _newest.UnorderedItems.OrderByDescending(one => one.Priority).Select(one => one.Element);

    /// <summary>All folders, or the newest ones if they are too many or their lists too long.</summary>
    public IEnumerable<string> Folders => _folders.UnorderedItems.Select(one => one.Element.Name);

    /// <param name="most">The maximum length of <see cref="NewestFirst"/>.</param>
    /// <param name="listMemory">The bytes that the lists of <see cref="Folders"/> may take when they are staged.</param>
    public static FolderSurvey Run(string folder, int most, long listMemory, CancellationToken cancellation)
    {
        var survey = new FolderSurvey(most, listMemory);
        cancellation.WaitHandle.WaitOne(ClockLag);
        using VolumeFile top = VolumeFile.OpenTop(folder);
        survey.Visit(top, cancellation);
        return survey;
    }

    private void Visit(VolumeFile file, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        FileStatus status = file.ReadStatus();
        var candidate = new Candidate(file.Name, FileStamp.Of(status), status.Blocks * BlockBytes);
        Consider(candidate);
        if (status.Type == UnixFileType.Regular)
        {
            using SafeFileHandle content = file.OpenContent();
            ContentCalls.TrySettle(content);
        }
        if (status.Type != UnixFileType.Directory) return;
        long memory = StagingPass.MemoryOfEntry(file.Name);
        foreach (string name in file.List())
        {
            memory += StagingPass.MemoryOfName(name);
            using VolumeFile? inner = file.TryOpen(name);
            if (inner is not null) Visit(inner, cancellation);
        }
        ConsiderList(candidate, memory);
    }

    private void Consider(Candidate candidate)
    {
        _newest.Enqueue(candidate, candidate.ChangedAt);
        _characters += candidate.Name.Length;
        while (_newest.Count > _most || _characters > _most * CharactersForEntry)
        {
            _characters -= _newest.Dequeue().Name.Length;
        }
    }

    private void ConsiderList(Candidate folder, long memory)
    {
        // One huge folder must not push out all others.
        if (memory > _mostListMemory) return;
        _folders.Enqueue((folder.Name, memory), folder.ChangedAt);
        _listMemory += memory;
        while (_listMemory > _mostListMemory || _folders.Count > MostFolders) _listMemory -= _folders.Dequeue().Memory;
    }

    internal sealed record Candidate(string Name, FileStamp Stamp, long UsedBytes)
    {
        /// <summary>Zero if the stamp has no true time.</summary>
        public TimeSpan ChangedAt => Stamp.HasChangedSince(TimeSpan.Zero) ? Stamp.ChangedAt : TimeSpan.Zero;
    }
}
