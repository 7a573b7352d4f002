using Hive.Platform;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>Members with real disks and connections that lose their files.</summary>
public sealed class LostDataTests
{
    private const int Keys = 20;
    private static readonly QueenLimits Limits = new() { FoundingWaitTicks = 300, SnapshotEntries = 15, TrailingEntries = 2 };

    public enum Loss { Folder, WholeDisk, LastBlock, LastBlockAndMark, Journal, Snapshots, OldCopy, CopyFromBeforeRebuild }

    private static string MarkOf(LocalCluster cluster, int at) => cluster.DirectoryOf(at) + ".mark";

    private static async Task<LocalCluster> StartAsync(int founders, int later = 0)
    {
        LocalCluster cluster = await LocalCluster.StartAsync(founders, Limits, later: later, start: false);
        cluster.OptionsOf = (at, options) => options with
        {
            Mark = new MarkPlace(new LinuxDisk(Path.GetDirectoryName(MarkOf(cluster, at))!), Path.GetFileName(MarkOf(cluster, at)), "mark"),
            JournalLimits = new Journal.JournalLimits { SegmentBytes = 64 * 1024 },
        };
        for (int i = 0; i < founders; i++) await cluster.StartMemberAsync(i);
        await Rebuilt(cluster);
        return cluster;
    }

    private static Task Rebuilt(LocalCluster cluster) =>
        cluster.Eventually(() => cluster.Running.All(member => !member.IsRebuilding && member.Status.Level == FormatTable.Newest),
            "rebuilt");

    private static void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }

    private static void Lose(LocalCluster cluster, int at, Loss loss)
    {
        string folder = cluster.DirectoryOf(at);
        if (loss is Loss.WholeDisk or Loss.LastBlockAndMark) File.Delete(MarkOf(cluster, at));
        if (loss is Loss.LastBlock or Loss.LastBlockAndMark)
        {
            string segment = cluster.SegmentsOf(at)[^1];
            byte[] bytes = File.ReadAllBytes(segment);
            new Random(1).NextBytes(bytes.AsSpan(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) / 4096 * 4096, 4096));
            File.WriteAllBytes(segment, bytes);
            return;
        }
        Directory.Delete(Path.Combine(folder, loss switch { Loss.Journal => "journal", Loss.Snapshots => "snapshots", _ => "" }), true);
        if (loss is Loss.OldCopy or Loss.CopyFromBeforeRebuild) Directory.Move(folder + ".old", folder);
    }

    private static async Task AllKeysAreThere(LocalCluster cluster)
    {
        await cluster.LeaderAsync();
        await Rebuilt(cluster);
        await cluster.MustPutAsync(0, "after", "v");
        await ClusterTests.SameStateEverywhere(cluster);
        foreach (QueenServer member in cluster.Running)
        {
            for (int i = 0; i < Keys; i++) Assert.Equal("v", LocalCluster.Value(member.Store.Snapshot(), $"k{i}"));
        }
    }

    [Theory]
    [InlineData(Loss.Folder)]
    [InlineData(Loss.WholeDisk)]
    [InlineData(Loss.LastBlock)]
    [InlineData(Loss.LastBlockAndMark)]
    [InlineData(Loss.Journal)]
    [InlineData(Loss.Snapshots)]
    [InlineData(Loss.OldCopy)]
    [InlineData(Loss.CopyFromBeforeRebuild)]
    public async Task Member_that_lost_data_waits_with_a_lagging_one_for_the_third(Loss loss)
    {
        await using LocalCluster cluster = await StartAsync(3);
        // That copy has more batches than the journal on the new disk will have.
        for (int i = 0; loss == Loss.CopyFromBeforeRebuild && i < 10 * Keys; i++) await cluster.MustPutAsync(1, "early", "v");
        await cluster.KillAsync(1);
        Copy(cluster.DirectoryOf(1), cluster.DirectoryOf(1) + ".old");
        if (loss == Loss.CopyFromBeforeRebuild) Lose(cluster, 1, Loss.WholeDisk);
        await cluster.StartMemberAsync(1);
        await Rebuilt(cluster);
        await cluster.KillAsync(2);
        ApplyResult first = await cluster.MustPutAsync(0, "k0", "v");
        for (int i = 1; i < Keys; i++) await cluster.MustPutAsync(0, $"k{i}", "v");
        // A member with its whole log needs no snapshot.
        if (loss == Loss.Snapshots) await cluster.UntilCompactedAsync(first);
        await cluster.KillAsync(0);
        await cluster.KillAsync(1);
        Lose(cluster, 1, loss);

        await cluster.StartMemberAsync(1);
        await cluster.StartMemberAsync(2);
        await cluster.Eventually(() => cluster[2].Status.Elections.Campaigns > 0
            && cluster[1].Status.Errors.Any(error => error.Contains("waits for queen-1.", StringComparison.Ordinal)), "the reason");
        Assert.All(cluster.Running, member => Assert.True(member.Status.Leader.IsNone));

        await cluster.StartMemberAsync(0);
        await AllKeysAreThere(cluster);
    }

    [Theory]
    [InlineData(Loss.Folder)]
    [InlineData(Loss.WholeDisk)]
    public async Task First_member_of_a_grown_cluster_does_not_found_it_again(Loss loss)
    {
        await using LocalCluster cluster = await GrowAsync();
        await cluster.KillAsync(0);
        Lose(cluster, 0, loss);
        await cluster.StartMemberAsync(0);
        await cluster.MustPutAsync(0, "at once", "v");
        await AllKeysAreThere(cluster);
        Assert.Equal("v", await cluster.ReadAsync(1, "at once"));
    }

    /// <summary>The members share one folder of marks, as if the first had got its keys from another.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task First_member_on_a_new_disk_waits_for_later_members_that_are_down(bool hasOwnRoster)
    {
        await using LocalCluster cluster = await GrowAsync();
        for (int at = 0; at <= 2; at++) await cluster.KillAsync(at);
        Lose(cluster, 0, Loss.WholeDisk);
        if (!hasOwnRoster) File.Delete(cluster.DirectoryOf(0) + ".members");

        await cluster.StartMemberAsync(0);
        await cluster.Eventually(() => cluster[0].Status.Errors.Any(error => error.Contains("*.members", StringComparison.Ordinal)),
            "advice");
        Assert.Contains("waits for queen-2, queen-3", Assert.Single(cluster[0].Status.Errors), StringComparison.Ordinal);
        for (int at = 1; at <= 2; at++) await cluster.StartMemberAsync(at, joins: true);
        await AllKeysAreThere(cluster);
    }

    [Fact]
    public async Task Recovery_of_an_emptied_first_member_names_the_later_ones()
    {
        await using LocalCluster cluster = await GrowAsync();
        for (int at = 0; at <= 2; at++) await cluster.KillAsync(at);
        Lose(cluster, 0, Loss.Folder);
        await cluster.StartMemberAsync(0);
        await cluster.KillAsync(0);

        QueenOptions options = cluster.OptionsOf(0,
            new QueenOptions { Disk = new LinuxDisk(cluster.DirectoryOf(0)), Cluster = new ClusterId(0xBEE), Self = LocalCluster.IdOf(0) });

        Assert.Equal(["queen-2", "queen-3"], QueenRecovery.Inspect(options, default).Forgotten.Select(member => member.Name));
    }

    [Fact]
    public async Task Last_member_of_a_shrunk_cluster_says_that_no_other_has_its_data()
    {
        await using LocalCluster cluster = await StartAsync(2);
        int last = await cluster.LeaderAsync();
        await cluster[last].RemoveMemberAsync(LocalCluster.IdOf(1 - last), default);
        await cluster.Eventually(() => cluster[last].Status.Members.Length == 1, "one member");
        await cluster.MustPutAsync(last, "alone", "v");
        for (int at = 0; at <= 1; at++) await cluster.KillAsync(at);
        Lose(cluster, last, Loss.Folder);

        await cluster.StartMemberAsync(last);

        await cluster.Eventually(() => cluster[last].Status.Errors.Any(error => error.Contains("only queen", StringComparison.Ordinal)),
            "advice");
    }

    private static async Task<LocalCluster> GrowAsync()
    {
        LocalCluster cluster = await StartAsync(1, later: 2);
        for (int i = 0; i < Keys; i++) await cluster.MustPutAsync(0, $"k{i}", "v");
        for (int at = 1; at <= 2; at++)
        {
            await cluster[0].AddMemberAsync(LocalCluster.IdOf(at), [$"tcp://{cluster.EndPointOf(at)}"], learner: false, default);
            await cluster.StartMemberAsync(at, joins: true);
            await cluster.Eventually(() => cluster[at].Status.Members.Count(member => !member.IsLearner) == at + 1, "a new voter");
        }
        await Rebuilt(cluster);
        // Each member names itself with an entry, and has all such entries after this write.
        await cluster.MustPutAsync(0, "grown", "v");
        await ClusterTests.SameStateEverywhere(cluster);
        return cluster;
    }

    [Fact]
    public async Task Member_whose_state_differs_stops_and_rebuilds_at_its_next_start()
    {
        using var mayStop = new ManualResetEventSlim();
        await using LocalCluster cluster = await StartAsync(3);
        for (int i = 0; i < Keys; i++) await cluster.MustPutAsync(0, $"k{i}", "v");
        await ClusterTests.SameStateEverywhere(cluster);
        await cluster.KillAsync(2);
        await cluster.MustPutAsync(0, "while it is down", "v");
        StoreSnapshot right = cluster[0].Store.Snapshot();
        PlaceWrongSnapshot(cluster, 2, right);
        // The member can get both digests and stop before it has sent its own.
        HoldFailure(cluster, mayStop);

        await cluster.StartMemberAsync(2);
        await cluster.Eventually(() => cluster[0].Status.DifferingMembers > 0, "the first member sees the difference");
        mayStop.Set();
        await cluster.Eventually(() => cluster.Lines.Any(line => line.StartsWith("3 FAILED", StringComparison.Ordinal)), "its stop");
        Assert.Equal(1, cluster[0].Status.DifferingMembers);
        await cluster.KillAsync(2);
        await cluster.StartMemberAsync(2);
        await AllKeysAreThere(cluster);
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(cluster.DirectoryOf(2), "diverged", "1", "journal")));
        await cluster.Eventually(() => cluster.Running.All(member => member.Status.DifferingMembers == 0), "equal states");
    }

    /// <summary>From its next start on, a member that fails keeps its connections until the event is set.</summary>
    private static void HoldFailure(LocalCluster cluster, ManualResetEventSlim mayStop)
    {
        Func<int, QueenOptions, QueenOptions> usual = cluster.OptionsOf;
        cluster.OptionsOf = (at, options) => usual(at, options) with
        {
            Log = (level, line) =>
            {
                options.Log(level, line);
                if (line.StartsWith("this member cannot continue", StringComparison.Ordinal)) mayStop.Wait(Poll.Limit);
            },
        };
    }

    /// <summary>Gives a member a valid snapshot of a state without keys, at the position of the right state.</summary>
    private static void PlaceWrongSnapshot(LocalCluster cluster, int at, StoreSnapshot right)
    {
        var wrong = new KeyValueStore();
        wrong.Apply(right.AppliedIndex, right.AppliedTerm, right.Stamp, default);
        string made = cluster.DirectoryOf(at) + ".wrong";
        QueenRestore.Place(new QueenOptions
        {
            Disk = new LinuxDisk(made),
            Cluster = cluster[0].Status.Cluster,
            Self = LocalCluster.IdOf(at),
            InitialMembers = cluster[0].Status.Members,
        }, wrong.Snapshot());
        string snapshot = Directory.GetFiles(Path.Combine(made, "snapshots")).Single();
        File.Move(snapshot, Path.Combine(cluster.DirectoryOf(at), "snapshots", Path.GetFileName(snapshot)), overwrite: true);
    }

    [Fact]
    public async Task Only_member_that_lost_the_end_of_its_log_continues_after_a_recovery()
    {
        await using LocalCluster cluster = await StartAsync(1);
        for (int i = 0; i < 5; i++) await cluster.MustPutAsync(0, $"k{i}", "v");
        await cluster.KillAsync(0);
        Lose(cluster, 0, Loss.LastBlock);
        await cluster.StartMemberAsync(0);
        await cluster.Eventually(() => cluster[0].Status.Errors.Any(error => error.Contains("hive recover", StringComparison.Ordinal)),
            "advice");
        await cluster.KillAsync(0);

        QueenOptions options = cluster.OptionsOf(0, new QueenOptions
        {
            Disk = new LinuxDisk(cluster.DirectoryOf(0)),
            Cluster = new ClusterId(0xBEE),
            Self = LocalCluster.IdOf(0),
        });
        Assert.Contains("lost", QueenRecovery.KeepOnly(options, new WallTime(DateTime.UtcNow.Ticks)).Damage, StringComparison.Ordinal);
        await cluster.StartMemberAsync(0);
        await cluster.MustPutAsync(0, "after", "v");
    }
}
