using System.CommandLine;
using Hive.Configuration;
using Hive.Hosting.AsEtcd;
using Hive.Platform;
using Hive.Queen;
using Hive.Store;
using Hive.Terminal;

namespace Hive.Commands.Backup;

/// <summary>
/// <c>hive snapshot restore --data-dir</c>: writes the folder of one member of <c>hive etcd</c>. As with
/// etcdutl, each member restores the same file by itself.
/// </summary>
internal sealed class MemberRestore
{
    public static readonly Option<string?>[] Options = [.. EtcdFlagTable.OfRestore.Select(flag => new Option<string?>("--" + flag)
    {
        Description = flag == "data-dir"
            ? "Restore one member of `hive etcd` into this folder, instead of the queens of a cluster file"
            : "With --data-dir: as for `hive etcd`",
    })];

    private readonly EtcdFlags _flags;
    private readonly string _folder;

    private MemberRestore(EtcdFlags flags)
    {
        (_flags, _folder, Quota) = (flags, MemberIdentity.FolderIn(flags["data-dir"]), EtcdSettings.Quota(flags));
        Founding.Of(flags);
        if (Directory.Exists(_folder) && Directory.EnumerateFileSystemEntries(_folder).Any())
        {
            throw new UsageException($"{_folder} is not empty, and existing data is not overwritten: stop the member, "
                + "move the folder away, and try again. Nothing was changed");
        }
    }

    public long? Quota { get; }

    /// <summary>Checks the options and the folder. Null if the command restores the queens of a cluster file.</summary>
    /// <exception cref="UsageException">An option is wrong, or the member has a state.</exception>
    public static MemberRestore? Of(ParseResult parsed)
    {
        string[] words = [.. Options.Where(option => parsed.GetValue(option) is not null)
            .Select(one => $"{one.Name}={parsed.GetValue(one)}")];
        if (words.Length == 0) return null;
        var flags = EtcdFlags.Read(words, new Dictionary<string, string>());
        return flags.Has("data-dir") ? new MemberRestore(flags) : throw new UsageException($"{words[0].Split('=')[0]} needs --data-dir");
    }

    /// <summary>Writes the folder under another name, and renames it when it is complete. Returns what to tell the user.</summary>
    /// <param name="saved">The snapshot's own revision, before it was raised.</param>
    /// <param name="above">The value of <c>--above</c>, or zero.</param>
    /// <exception cref="UsageException">Clients would see an older state, or a revision twice.</exception>
    public string Place(StoreSnapshot state, Revision saved, bool isOfEtcd, long above)
    {
        long covered = new EtcdFolder(_flags["data-dir"], ConsoleReporter.Instance.Warn).CheckRestore(saved.Value, isOfEtcd, above);
        long first = state.Revision.Value;
        new ServedRevisions(_flags["data-dir"]).CheckRestore(first, isChosen: above != 0);
        MemberIdentity identity = Founding.Of(_flags, state.Digest.Value) with { EtcdRevision = covered, FirstRevision = first };
        string unfinished = _folder + ".restoring";
        FileTree.Delete(unfinished);
        try
        {
            PrivateFiles.CreateFolder(unfinished);
            QueenRestore.Place(identity.ToOptions(unfinished), state);
            identity.Save(unfinished);
            if (Directory.Exists(_folder)) Directory.Delete(_folder);
            WholeFiles.Place(unfinished, _folder);
        }
        catch (QueenStartException refused)
        {
            throw new UsageException($"{_flags["name"]} cannot be restored: {refused.Message}");
        }
        finally
        {
            FileTree.Delete(unfinished);
        }
        string caution = above != 0 ? "" : "If a cluster on other machines has served from this or an older snapshot, it has used "
            + "the same revisions. Then restore with --above and a revision above its last one.\n";
        return caution
            + $"{_folder} is member {identity.Member} of the new cluster {identity.Cluster}, and must belong to the user who runs it. "
            + "Restore the same file on every other member; each must print the same cluster. Then start them with `hive etcd`.";
    }
}
