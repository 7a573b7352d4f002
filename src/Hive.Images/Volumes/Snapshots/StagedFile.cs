using Hive.Images.Layers;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes.Snapshots;

/// <summary>A file or folder of which a snapshot keeps its own version. The parent of a staged file is staged too.</summary>
internal sealed class StagedFile
{
    public Dictionary<string, StagedFile> Children { get; } = new(StringComparer.Ordinal);

    /// <summary>Null before the first read, and if there was no room.</summary>
    public VolumeEntry? Entry { get; set; }

    /// <summary>The path of the content in the <see cref="StagingArea"/>.</summary>
    public string? Copy { get; set; }

    /// <summary>True if every change after the last read gives the file another stamp.</summary>
    public bool IsSettled { get; set; }

    /// <summary>True if the file is read in place after all, because there was no room.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>Makes the next pass treat the name as one that it has never read.</summary>
    public void Reset()
    {
        Invariant.Check(Entry is null && Copy is null);
        Children.Clear();
        IsGivenUp = false;
    }

    /// <summary>Returns null if the staging area was given up.</summary>
    public SafeFileHandle? TryOpenCopy() => File.Exists(Copy) ? FileCalls.OpenToRead(Copy, Copy) : null;
}
