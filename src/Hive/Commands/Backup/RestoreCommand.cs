using System.Buffers;
using System.CommandLine;
using System.Globalization;
using System.Text;
using Hive.Backups;
using Hive.Backups.Archives;
using Hive.Backups.Restores;
using Hive.Configuration;
using Hive.Context;
using Hive.Etcd.Import;
using Hive.Objects;
using Hive.Operations;
using Hive.Queen;
using Hive.Store;
using Hive.Terminal;
using Hive.Transfer.Volumes;
using Command = System.CommandLine.Command;

namespace Hive.Commands.Backup;

/// <summary>
/// <c>hive snapshot restore FILE|DIR --cluster cluster.json</c>: starts a new cluster with a saved
/// state, or with any state from an archive. The cluster must not have a state yet. Creates the
/// data folders of all queens. If they run on several machines, copy each folder and the cluster
/// file to its machine.
/// </summary>
internal static class RestoreCommand
{
    private static readonly Argument<string> Source = new("file")
    {
        Description = "The snapshot of Hive or etcd, or the folder of an archive",
    };
    private static readonly Option<string?> To = new("--to")
    {
        Description = $"With an archive: the point in time to restore: {MomentText.Forms}. Default: its end",
    };
    private static readonly Option<long> Above = new("--above")
    {
        Description =
            "Continue above this revision. Default: above all revisions that the old cluster can have used since "
            + "(a million for each second, at least a thousand million; with --data-dir, only that minimum). "
            + "A snapshot of etcd keeps its revision",
    };

    private static readonly Option<bool> WithoutSecrets = new("--without-secrets")
    {
        Description = "Leave out all Secrets, for a backup whose encryption keys are lost",
    };

    public static Command Create()
    {
        var command = new Command("restore", "Create a cluster from a backup. Writes the data folders of the queens, which must be empty")
        {
            Source,
            ClusterOption.File,
            To,
            Above,
            WithoutSecrets,
        };
        foreach (Option option in MemberRestore.Options) command.Add(option);
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() => Task.FromResult(
            MemberRestore.Of(parsed) is { } member ? RunForMember(member, parsed, cancellation) : Run(parsed, cancellation)),
            cancellation));
        return command;
    }

    private static int RunForMember(MemberRestore member, ParseResult parsed, CancellationToken cancellation)
    {
        if (parsed.GetResult(ClusterOption.File) is { Implicit: false })
        {
            throw new UsageException("--cluster cannot be combined with --data-dir");
        }
        (KeyValueStore state, EtcdOrigin? etcd) = Read(parsed, cancellation);
        Revision own = state.Revision;
        if (etcd is not null)
        {
            EtcdImport.CheckQuota(state, member.Quota, "--quota-backend-bytes, here and for the members,", ConsoleReporter.Instance);
        }
        if (parsed.GetValue(WithoutSecrets)) RemoveSecrets(state);
        string held = SnapshotFile.Describe(state, etcd);
        // Every member must compute the same revision, so the time since the snapshot does not count.
        WallTime saved = state.LastStamp.Wall;
        Revision? above = AboveOf(state, parsed);
        string revisions = Continue(state, above, etcd is null ? RevisionAdvance.Past(state.Revision, saved, saved) : null);
        string next = member.Place(state.Snapshot(), own, isOfEtcd: etcd is not null, parsed.GetValue(Above));
        Output.Lines($"The member begins with {held}.\n{revisions}\n{next}");
        return 0;
    }

    private static int Run(ParseResult parsed, CancellationToken cancellation)
    {
        string file = Path.GetFullPath(parsed.GetValue(ClusterOption.File) ?? "cluster.json");
        ClusterFile cluster = ClusterOption.Load(file, isFounded: true);
        RestoredQueens.CheckEmpty(cluster);
        (KeyValueStore state, EtcdOrigin? etcd) = Read(parsed, cancellation);
        if (etcd is not null)
        {
            if (!cluster.StoreOnly) EtcdImport.CheckNoKubernetes(state);
            EtcdImport.CheckQuota(state, cluster.StoreQuotaBytes, "\"storeQuota\" in the cluster file", ConsoleReporter.Instance);
        }
        if (parsed.GetValue(WithoutSecrets)) RemoveSecrets(state);
        if (!cluster.StoreOnly) RestoredQueens.CheckKeys(cluster, state);
        string held = SnapshotFile.Describe(state, etcd);
        Revision? above = AboveOf(state, parsed);
        if (!cluster.StoreOnly && etcd is null) FitToMachines(cluster, state);
        var now = new WallTime(TimeProvider.System.GetUtcNow().UtcTicks);
        string revisions = Continue(state, above, etcd is null ? RevisionAdvance.Past(state.Revision, state.LastStamp.Wall, now) : null);
        ClusterFile restored = RestoredQueens.Write(file, cluster, state);
        string names = string.Join(", ", restored.Queens.Select(q => q.Name));
        string start = ShellCommand.Cite($"hive up --cluster {file}");
        Output.Lines($"""
            {names} begin with {held}.
            {revisions}
            This is a new cluster. Never run {(etcd is null ? "queens" : "members")} of the old cluster at the same time.
            Start it with {start}, or each queen on its machine with {file} and its folder in {restored.DataFolder}.
            """);
        return 0;
    }

    /// <summary>The keys and the drones' disks are not in a snapshot, and may have changed since.</summary>
    private static void FitToMachines(ClusterFile cluster, KeyValueStore state)
    {
        EncryptionKeys keys = ClusterCertificates.KeyFileOf(ClusterCertificates.FolderOf(cluster)).Load();
        var restored = new RestoredState(state, new StorageCodec(keys));
        RestoredKeys.Ensure(cluster, restored, TimeProvider.System.GetUtcNow(), ConsoleReporter.Instance);
        restored.SpareDisks().ForEach(ConsoleReporter.Instance.Say);
        new ClaimAccount(ClaimFacts.Of(restored.Present).Select(RestoredClaim.Kept)).Tell(ConsoleReporter.Instance);
    }

    private static (KeyValueStore State, EtcdOrigin? Etcd) Read(ParseResult parsed, CancellationToken cancellation)
    {
        string path = Path.GetFullPath(parsed.GetValue(Source) ?? "");
        Moment? moment = parsed.GetValue(To) is { } to ? MomentText.Parse(to) : null;
        if (Directory.Exists(path)) return (ArchiveReplay.Read(new ArchiveFolder(path), moment, ConsoleReporter.Instance), null);
        if (moment is not null)
        {
            throw new UsageException($"{path} is a single snapshot; --to needs the folder of an archive (`hive archive`)");
        }
        return SnapshotFile.Read(path, ConsoleReporter.Instance, cancellation);
    }

    /// <summary>Raises the revision, and returns what that means for clients.</summary>
    /// <param name="usual">The revision without <c>--above</c>. Null: the state keeps its revisions and its history.</param>
    private static string Continue(KeyValueStore state, Revision? above, Revision? usual)
    {
        if ((above ?? usual) is not { } goesOnAt)
        {
            return "The cluster continues with these revisions. If etcd took writes after this snapshot, restore with --above instead, "
                + "so that no client sees a revision twice.";
        }
        // The changes of the restore itself have used revisions too.
        if (goesOnAt < state.Revision) goesOnAt = state.Revision;
        QueenRestore.Advance(state, goesOnAt);
        return $"The cluster continues above revision {goesOnAt}, so that no client sees a revision twice. "
            + "Older watches and lists get the error that their revision is compacted.";
    }

    private static Revision? AboveOf(KeyValueStore state, ParseResult parsed)
    {
        long above = parsed.GetValue(Above);
        if (above == 0) return null;
        if (above >= state.Revision.Value && above <= StoreLimits.HighestAdvance) return new Revision(above);
        throw new UsageException(string.Create(CultureInfo.InvariantCulture,
            $"--above {above} is not between the snapshot's own revision ({state.Revision}) and {StoreLimits.HighestAdvance}"));
    }

    private static void RemoveSecrets(KeyValueStore state)
    {
        byte[] from = Encoding.UTF8.GetBytes(KindOf<Secret>.Definition.StoragePrefix("")), to = [.. from];
        to[^1]++;
        var command = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new MutateCommand(new DeleteOperation(from, to)), command);
        state.Apply(state.AppliedIndex.Next, state.AppliedTerm, state.LastStamp, command.WrittenMemory);
    }
}
