using Hive.Histories;
using Hive.Journal;
using Hive.Platform;
using Hive.Primitives;
using Hive.Raft;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>Members return that the cluster has given up, or that were restored to an earlier membership.</summary>
public sealed class ReturnTests
{
    private const int Spare = 5;
    private static readonly ClusterId Original = new(0xBEE), Restored = new(0xBEE2);
    private static readonly MemberId RestoredId = new(77);

    private static WallTime Now => new(DateTime.UtcNow.Ticks);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Members_that_a_recovery_has_left_out_stop_for_good(int joins)
    {
        await using LocalCluster cluster = await StartAndStopThreeAsync();
        await RecoverAsync(cluster, 0);
        for (int at = 3; at < 3 + joins; at++) await JoinAsync(cluster, at);
        await cluster.MustPutAsync(0, "key", "recovered");

        await BootUntilDismissedAsync(cluster, 1, 2);

        await cluster.Eventually(() => cluster[0].Status.Warnings.Length == 2, "a warning for each");
        Assert.StartsWith("queen-2 at ", cluster[0].Status.Warnings[0], StringComparison.Ordinal);
        await cluster.MustPutAsync(0, "other", "value");
        Assert.Equal("recovered", await cluster.ReadAsync(0, "key"));
        var refusal = await Assert.ThrowsAsync<QueenDismissedException>(() => cluster.StartMemberAsync(1));
        Assert.Equal(cluster[0].Status.Epoch, refusal.Dismissal.LaterEpoch);
    }

    [Fact]
    public async Task Warning_ends_when_the_machine_is_added_again()
    {
        await using LocalCluster cluster = await StartAndStopThreeAsync();
        await RecoverAsync(cluster, 0);
        await BootUntilDismissedAsync(cluster, 1);
        await cluster.Eventually(() => cluster[0].Status.RefusesPeer, "the warning");

        await cluster[0].AddMemberAsync(new MemberId(9), [$"tcp://{cluster.EndPointOf(1)}"], learner: true, CancellationToken.None);

        await cluster.Eventually(() => !cluster[0].Status.RefusesPeer, "the end of the warning");
    }

    [Fact]
    public async Task Owner_overrules_a_recovery_with_a_later_one_although_the_clock_is_behind()
    {
        await using LocalCluster cluster = await StartAndStopThreeAsync();
        await RecoverAsync(cluster, 0);
        await BootUntilDismissedAsync(cluster, 1);

        QueenRecovery.KeepOnly(OptionsOf(cluster, 1), new WallTime(Now.Ticks - TimeSpan.TicksPerDay));
        await cluster.StartMemberAsync(1);

        await cluster.MustPutAsync(1, "other", "value");
        Assert.Equal("before", await cluster.ReadAsync(1, "key"));
        Assert.True(cluster[1].Status.Epoch > cluster[0].Status.Epoch);
    }

    [Fact]
    public async Task Members_that_a_recovery_without_an_epoch_has_left_out_stop_too()
    {
        await using LocalCluster cluster = await StartAndStopThreeAsync();
        RecoverAsEarlierRelease(cluster);
        await cluster.StartMemberAsync(0);
        await cluster.MustPutAsync(0, "key", "recovered");

        await BootUntilDismissedAsync(cluster, 1, 2);

        Assert.Equal("recovered", await cluster.ReadAsync(0, "key"));
    }

    [Fact]
    public async Task Founder_that_goes_back_to_before_the_joins_keeps_its_writes_and_catches_up()
    {
        await using LocalCluster cluster = await RestoreFounderOfThreeAsync();

        await cluster.StartMemberAsync(1);
        await cluster.StartMemberAsync(2);
        await cluster.Eventually(() => cluster.Lines.Any(line => line.StartsWith("1 FAILED", StringComparison.Ordinal)), "its stop");
        await cluster.StartMemberAsync(0);
        await cluster.Eventually(() => !cluster[0].IsRebuilding, "its rebuild");

        await cluster.MustPutAsync(0, "other", "value");
        Assert.Equal("joined", await cluster.ReadAsync(0, "key"));
        Assert.Contains(cluster[0].Status.Warnings, warning => warning.Contains("lacks its writes from 2", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Restored_founder_never_leads_again_once_a_later_member_has_called_it()
    {
        await using LocalCluster cluster = await RestoreFounderOfThreeAsync();

        await cluster.StartMemberAsync(1);
        await cluster.Eventually(() => cluster.Lines.Any(line => line.StartsWith("1 FAILED", StringComparison.Ordinal)), "its stop");
        await cluster.KillAsync(1);
        await cluster.StartMemberAsync(0);

        static bool SaysWhy(string error) => error.Contains("waits for the queens that joined later", StringComparison.Ordinal);
        await cluster.Eventually(() => cluster[0].Status.Errors.Any(SaysWhy), "its advice");
        await cluster.StartMemberAsync(1);
        await cluster.StartMemberAsync(2);
        await cluster.Eventually(() => !cluster[0].IsRebuilding, "its rebuild");
        await cluster.MustPutAsync(0, "other", "value");
        Assert.Equal("joined", await cluster.ReadAsync(0, "key"));
    }

    [Fact]
    public async Task Member_that_was_removed_while_it_was_down_learns_of_it_and_remembers()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, new QueenLimits { PeerFarewell = TimeSpan.Zero });
        await cluster.UntilAnnouncedAsync();
        await cluster.KillAsync(2);
        await cluster.Eventually(async () =>
        {
            await cluster[0].RemoveMemberAsync(LocalCluster.IdOf(2), CancellationToken.None);
            return cluster[0].Status.Members.Length == 2;
        }, "the removal");

        await BootUntilDismissedAsync(cluster, 2);

        var refusal = await Assert.ThrowsAsync<QueenDismissedException>(() => cluster.StartMemberAsync(2));
        Assert.Equal(new Dismissal(LaterEpoch: null, HasOwnWrites: false), refusal.Dismissal);
    }

    [Fact]
    public async Task Removed_member_that_is_recovered_has_its_peer_address()
    {
        QueenLimits limits = LocalCluster.SteadyLeader with { PeerFarewell = Poll.Limit };
        await using LocalCluster cluster = await LocalCluster.StartAsync(2, limits);
        await cluster.UntilAnnouncedAsync();
        int gone = 1 - await cluster.LeaderAsync();
        await cluster[gone].RemoveMemberAsync(LocalCluster.IdOf(gone), CancellationToken.None);
        await cluster.Eventually(() => cluster.Lines.Contains($"{gone + 1} REMOVED"), "its removal");
        await cluster.KillAsync(gone);

        await RecoverAsync(cluster, gone);

        Assert.Equal($"tcp://{cluster.EndPointOf(gone)}", Assert.Single(Assert.Single(cluster[gone].Status.Members).PeerUrls));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restored_member_stops_its_former_peers_but_no_other_cluster(bool isOfSameFamily)
    {
        await using LocalCluster cluster = await StartAndStopThreeAsync();
        cluster.OptionsOf = (at, options) => at == 0
            ? options with { Cluster = Restored, Self = RestoredId, Family = isOfSameFamily ? Original : Restored }
            : options with { Family = Original };
        Directory.Delete(cluster.DirectoryOf(0), recursive: true);
        var state = new Store.KeyValueStore();
        QueenRestore.Advance(state, new Revision(1000));
        QueenMember only = new(RestoredId, "queen-1", [$"tcp://{cluster.EndPointOf(0)}"], [], IsLearner: false);
        QueenOptions restored = OptionsOf(cluster, 0) with { Cluster = Restored, Self = RestoredId, InitialMembers = [only] };
        QueenRestore.Place(restored, state.Snapshot(), default(ClusterEpoch).Next(Now));
        await cluster.StartMemberAsync(0);

        if (isOfSameFamily)
        {
            await BootUntilDismissedAsync(cluster, 1, 2);
            return;
        }
        await cluster.StartMemberAsync(1);
        await cluster.StartMemberAsync(2);
        await cluster.Eventually(() => cluster.Lines.Any(line => line.Contains("not welcome", StringComparison.Ordinal)), "a refused call");
        await cluster.MustPutAsync(1, "key", "undisturbed");
        Assert.DoesNotContain(cluster.Lines, line => line.EndsWith("REMOVED", StringComparison.Ordinal));
    }

    /// <summary>Only the founder runs afterwards. It is from before the joins, and has acknowledged a write since.</summary>
    private static async Task<LocalCluster> RestoreFounderOfThreeAsync()
    {
        LocalCluster cluster = await LocalCluster.StartAsync(1, later: Spare);
        await cluster.UntilAnnouncedAsync();
        await cluster.KillAsync(0);
        cluster.CopyDirectory(0, Spare);
        await cluster.StartMemberAsync(0);
        await JoinAsync(cluster, 1);
        await JoinAsync(cluster, 2);
        for (int at = 0; at < 3; at++) await cluster.MustPutAsync(at, "key", "joined");
        for (int at = 0; at < 3; at++) await cluster.KillAsync(at);
        Directory.Delete(cluster.DirectoryOf(0), recursive: true);
        Directory.Move(cluster.DirectoryOf(Spare), cluster.DirectoryOf(0));
        await cluster.StartMemberAsync(0);
        await cluster.MustPutAsync(0, "key", "alone");
        return cluster;
    }

    private static async Task<LocalCluster> StartAndStopThreeAsync()
    {
        LocalCluster cluster = await LocalCluster.StartAsync(3, later: 2);
        await cluster.UntilAnnouncedAsync();
        for (int at = 0; at < 3; at++) await cluster.MustPutAsync(at, "key", "before");
        for (int at = 0; at < 3; at++) await cluster.KillAsync(at);
        return cluster;
    }

    private static QueenOptions OptionsOf(LocalCluster cluster, int at) =>
        new() { Disk = new LinuxDisk(cluster.DirectoryOf(at)), Cluster = Original, Self = LocalCluster.IdOf(at) };

    private static async Task RecoverAsync(LocalCluster cluster, int at)
    {
        QueenRecovery.KeepOnly(OptionsOf(cluster, at), Now);
        await cluster.StartMemberAsync(at);
    }

    /// <summary>Appends the entry that a recovery below format level 7 writes.</summary>
    private static void RecoverAsEarlierRelease(LocalCluster cluster)
    {
        using var storage = Storage.QueenStorage.OpenRemains(OptionsOf(cluster, 0));
        Journal.Journal journal = storage.Journal;
        Term term = journal.HardState.Term.Next;
        Stamp last = journal.ReadAll().Last().Stamp;
        var batch = new JournalBatch();
        ReadOnlyMemory<byte> alone = RaftCodec.Encode(Raft.Membership.Of(1));
        batch.Append(new JournalEntry(journal.LastIndex.Next, term, (byte)EntryKind.Membership, last, alone));
        batch.SetHardState(new Journal.HardState(term, LocalCluster.IdOf(0)));
        Assert.Equal(DiskStatus.Ok, journal.Write(batch));
    }

    private static async Task JoinAsync(LocalCluster cluster, int at)
    {
        MemberId id = LocalCluster.IdOf(at);
        await cluster.Eventually(async () =>
        {
            await cluster[0].AddMemberAsync(id, [$"tcp://{cluster.EndPointOf(at)}"], learner: false, CancellationToken.None);
            return cluster[0].Status.Members.Any(member => member.Id == id);
        }, "the new member");
        await cluster.StartMemberAsync(at, joins: true);
        await cluster.Eventually(() => cluster[0].Status.Members.Any(member => member.Id == id && !member.IsLearner), "its vote");
        await cluster.UntilAnnouncedAsync();
    }

    private static async Task BootUntilDismissedAsync(LocalCluster cluster, params int[] members)
    {
        foreach (int at in members) await cluster.StartMemberAsync(at);
        foreach (int at in members)
        {
            await cluster.Eventually(() => cluster.Lines.Contains($"{at + 1} REMOVED"), $"the stop of member {at + 1}");
            await cluster.KillAsync(at);
        }
    }
}
