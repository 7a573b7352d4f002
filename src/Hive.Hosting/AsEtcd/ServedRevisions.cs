using System.Globalization;
using Hive.Configuration;
using Hive.Platform;
using Hive.Queen;

namespace Hive.Hosting.AsEtcd;

/// <summary>
/// The file <c>hive.served</c>: the revision from which a restored member has served. It lies beside
/// Hive's folder, because that is moved away before the next restore, which could begin at the same revision.
/// </summary>
internal sealed class ServedRevisions(string dataDir)
{
    private readonly string _file = MemberIdentity.FolderIn(dataDir) + ".served";

    /// <summary>Call this before the member serves.</summary>
    public void Note(long first)
    {
        if (Read() != first) WholeFiles.Write(_file, string.Create(CultureInfo.InvariantCulture, $"{first}\n"));
    }

    /// <param name="isChosen">Whether the user has chosen the revision with <c>--above</c>.</param>
    /// <exception cref="UsageException">A member that begins at this revision could repeat revisions.</exception>
    public void CheckRestore(long first, bool isChosen)
    {
        if (Read() is not { } served) return;
        long safe = served + RevisionAdvance.AtLeast;
        if (first >= safe || (isChosen && first > served)) return;
        throw new UsageException($"an earlier restore has served from revision {served} here, and this one would begin at {first}, so "
            + $"clients could see a revision twice. Use --above {safe} on every member. If no client remembers that cluster, "
            + $"you can delete {_file} instead. Nothing was changed");
    }

    private long? Read()
    {
        if (!File.Exists(_file)) return null;
        return long.TryParse(SystemFile.ReadText(_file), CultureInfo.InvariantCulture, out long first)
            ? first
            : throw new UsageException($"{_file} is damaged; delete it");
    }
}
