using System.CommandLine;
using System.Net;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Installation;
using Hive.Local;
using Hive.Objects;
using Hive.Operations;
using Hive.Platform;
using Hive.Queen;
using Hive.Store;
using Hive.Terminal;
using Hive.Transfer.Volumes;
using Command = System.CommandLine.Command;

namespace Hive.Commands.Backup;

/// <summary>
/// <c>hive backup restore cluster</c>: founds a cluster with the keys and the state of a backup, and then fills its
/// volumes as their nodes arrive. If it is run again, it goes on with the volumes.
/// </summary>
internal static class ClusterRestore
{
    /// <summary>In the data folder while volumes are missing. It has the id of the backup and that of the new cluster.</summary>
    private const string MarkName = "restoring";

    private static readonly Option<string?> OwnFile = new("--cluster")
    {
        Description = "Cluster file of the new machines, whose queens and drones you start (default: services on this machine)",
    };
    private static readonly Option<string?> Address = new("--address")
    {
        Description = "Without --cluster: the address at which other machines can reach this one",
    };
    private static readonly Option<string[]> Nodes = new("--node")
    {
        Description = "OLD=NEW puts the volumes of a node on another one (default: the node of the same name). Can be repeated",
    };
    private static readonly Option<string> Timeout = new("--timeout")
    {
        Description = "How long to wait for the next queen or node",
        DefaultValueFactory = _ => "30m",
    };
    private static readonly Option<bool> KeepVolumes = new("--keep-volumes")
    {
        Description = "Restore only the queens, because the drones still have their volumes",
    };
    private static readonly Option<bool> WithoutBackups = new("--without-backups")
    {
        Description = "The new cluster writes no backups, and has no ingressAddress. For a trial while the old cluster still runs",
    };

    public static Command Create()
    {
        Command command = RepositoryOptions.WithRepository(new Command("cluster", "Restore the whole cluster on new machines")
        {
            RepositoryOptions.Backup, Address, OwnFile, Nodes, Timeout, KeepVolumes, WithoutBackups,
        });
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(() => RunAsync(parsed, cancellation), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        RepositoryAccess access = RepositoryOptions.Given(parsed, parsed.GetValue(RepositoryOptions.Repository)
            ?? throw new UsageException("a new cluster knows no repository; give --repository and --password-file"), isForQueens: false);
        TimeSpan patience = DurationText.ReadTimeout(parsed, Timeout);
        bool installs = parsed.GetValue(OwnFile) is null;
        string file = Path.GetFullPath(parsed.GetValue(OwnFile) ?? InstalledPaths.ClusterFile);
        ClusterFile cluster = installs ? Machine(parsed.GetValue(Address)) : parsed.GetValue(Address) is null
            ? ClusterOption.Load(file, isFounded: true)
            : throw new UsageException("--address cannot be combined with --cluster, whose file has the addresses");
        string mark = Path.Combine(cluster.DataFolder, MarkName);
        string? begun = File.Exists(mark) && SystemFile.ReadText(mark).Split(' ') is [var id, var identity]
            && identity == cluster.RestoredAs ? id : null;
        // The queens of an unfinished restore may have been lost again.
        if (cluster.Queens.All(queen => IsLostHere(cluster, queen))) begun = null;
        if (begun is null) RestoredQueens.CheckEmpty(cluster);
        else if (parsed.GetValue(RepositoryOptions.Backup) is { } other && other != begun)
        {
            throw new UsageException($"the restore of the backup {begun} has begun here; leave --backup out to finish it");
        }
        using Restic restic = RepositoryOptions.Open(access);
        ChosenBackup backup = await ChosenBackup.ToRestoreAsync(
            restic, begun ?? parsed.GetValue(RepositoryOptions.Backup), null, ConsoleReporter.Instance, cancellation);
        Dictionary<string, string> nodes = NodesOf(parsed.GetValue(Nodes) ?? [], backup.Manifest);
        if (begun is null) CheckFiles(file, cluster, backup.Manifest);
        KeyValueStore state = await backup.ReadStateAsync(cancellation);
        var saved = new SavedState(state.Snapshot(), backup.Codec);
        if (begun is null)
        {
            cluster = Found(parsed, file, cluster, backup, state);
            WholeFiles.Write(mark, $"{backup.Id} {cluster.RestoredAs}");
        }
        if (installs) await InstallCommand.OfJoinedAsync(parsed, file, cancellation);
        else
        {
            Console.WriteLine($"Start it with {ShellCommand.Cite($"hive up --cluster {file}")}, or each queen on its machine with {file}, "
                + $"its folder and pki/ in {cluster.DataFolder}.");
        }
        bool isComplete = true;
        if (begun is not null || !parsed.GetValue(KeepVolumes))
        {
            using KubernetesClient client = KubernetesClient.Connect(ClientProfile.Load(ClusterCertificates.ProfileOf(cluster)));
            var images = new ImageRestore(client, backup, cancellation);
            images.WarnOfUnsaved(saved);
            NameAwaitedNodes(backup.Manifest, nodes);
            await images.AwaitNodeAsync(patience);
            await images.RunAsync();
            Task<ClaimAccount> FillAsync() => new VolumeRestore(client, backup, cancellation)
                .FillAsync(backup.ClaimsOf(saved, ""), "", copy => nodes.GetValueOrDefault(copy.Node, copy.Node), patience);
            ClaimAccount account = backup.Manifest.Volumes.Count == 0
                ? await FillAsync()
                : await new WebhookExemption(client, saved, backup.Reporter).RunAsync(FillAsync, patience, cancellation);
            // Nodes of another architecture may have joined meanwhile.
            await images.RunAsync();
            images.Finish();
            isComplete = account.IsComplete;
        }
        else new ClaimAccount(ClaimFacts.Of(saved).Select(RestoredClaim.Kept)).Tell(backup.Reporter);
        if (parsed.GetValue(KeepVolumes))
        {
            Console.WriteLine("A volume that was created or moved after the backup is LeftBehind in `hive volume list`. "
                + "`hive volume restore VOLUME --node NODE --as CLAIM -n NAMESPACE` gives it a claim.");
        }
        File.Delete(mark);
        Console.WriteLine($"The cluster is restored{(isComplete ? "" : ", except for the data of the claims that wait")}. "
            + "Its pods are starting; `hive get pods -A` shows them. "
            + "`hive node remove NAME` clears the nodes that will not come back.");
        return 0;
    }

    private static void NameAwaitedNodes(BackupManifest manifest, Dictionary<string, string> renamed)
    {
        IEnumerable<string> targets = manifest.Volumes.Select(copy => renamed.GetValueOrDefault(copy.Node, copy.Node));
        var names = new SortedSet<string>(targets, StringComparer.Ordinal);
        if (names.Count == 0) return;
        Console.WriteLine($"The volumes go to these nodes: {string.Join(", ", names)}. Let the missing ones join with `--drone NAME`.");
    }

    private static bool IsLostHere(ClusterFile cluster, QueenEntry queen) =>
        LocalEntry.IsOfThisMachine(queen.Home) && !Directory.Exists(Path.Combine(cluster.DataFolder, queen.Name));

    /// <summary>The installed cluster file, or that of a new machine.</summary>
    private static ClusterFile Machine(string? address)
    {
        InstallCommand.CheckMachine();
        if (!File.Exists(InstalledPaths.ClusterFile)) return NewCluster.Checked(address ?? "127.0.0.1");
        ClusterFile installed = ClusterOption.Load(InstalledPaths.ClusterFile, isFounded: true);
        if (installed.Queens is not [var queen] || !LocalEntry.IsOfThisMachine(queen.Home)
            || (address is not null && IPEndPoint.Parse(queen.Home).Address.ToString() != address))
        {
            throw new UsageException($"{InstalledPaths.ClusterFile} has other queens or addresses than this machine's; "
                + "edit it so that \"queens\" has only the one of this machine. That keeps its volumes. Nothing was changed");
        }
        return installed;
    }

    private static Dictionary<string, string> NodesOf(string[] pairs, BackupManifest manifest)
    {
        string[] known = [.. manifest.Volumes.Select(copy => copy.Node).Distinct()];
        Dictionary<string, string> nodes = [];
        foreach (string pair in pairs)
        {
            if (pair.Split('=') is not [var old, { Length: > 0 } now] || !known.Contains(old) || !nodes.TryAdd(old, now))
            {
                throw new UsageException(
                    $"--node {pair} needs OLD=NEW, once for each OLD; the backup has volumes of: {string.Join(", ", known)}");
            }
        }
        return nodes;
    }

    private static void CheckFiles(string file, ClusterFile cluster, BackupManifest manifest)
    {
        RestoredFiles.CheckKeys(cluster, manifest);
        if (File.Exists(file)) RestoredFiles.CheckRanges(file, cluster, manifest);
    }

    private static ClusterFile Found(ParseResult parsed, string file, ClusterFile cluster, ChosenBackup backup, KeyValueStore state)
    {
        string held = SnapshotFile.Describe(state);
        DateTime now = TimeProvider.System.GetUtcNow().UtcDateTime;
        var restored = new RestoredState(state, backup.Codec);
        if (!parsed.GetValue(KeepVolumes)) restored.LeaveMachines(backup);
        List<string> spared = restored.SpareDisks();
        string repository = restored.ScheduleBackups(backup, !parsed.GetValue(WithoutBackups), now);
        string leftAddress = parsed.GetValue(WithoutBackups) ? restored.LeaveIngressAddress() : "";
        QueenRestore.Advance(state, RevisionAdvance.Past(state.Revision, state.LastStamp.Wall, new WallTime(now.Ticks)));

        RestoredFiles.WriteKeys(cluster, backup.Manifest);
        if (!File.Exists(file)) RestoredFiles.WriteClusterFile(file, cluster, backup.Manifest, backup.Reporter);
        cluster = ClusterOption.Load(file, isFounded: true);
        RestoredQueens.CheckKeys(cluster, state);
        // All queens found the new cluster, also one that had joined the old one later.
        QueenEntry[] founders = [.. cluster.Queens.Select(queen => queen with { GivenId = null })];
        cluster = RestoredQueens.Write(file, cluster with { Queens = founders }, state);
        Console.WriteLine($"The keys and the state are restored: {held}.");
        if (parsed.GetValue(KeepVolumes)) spared.ForEach(backup.Reporter.Say);
        if (leftAddress.Length > 0)
        {
            Console.WriteLine($"The address {leftAddress} stays with the original cluster. If that is gone, "
                + $"{ShellCommand.Cite($"hive config set ingressAddress {leftAddress}")} gives it to this one.");
        }
        if (repository.Length > 0) Console.WriteLine($"Backups go on to {repository}; `hive backup now` tries that.");
        return cluster;
    }
}
