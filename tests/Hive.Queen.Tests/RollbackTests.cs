using Hive.Journal;
using Hive.Platform;
using Hive.Primitives;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>A machine goes back in time at its own address, and elects a leader with a member that lagged.</summary>
public sealed class RollbackTests
{
    private const int Spare = 3;
    private static readonly JournalIdentity First = new(new ClusterId(0xBEE), LocalCluster.IdOf(0));

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Member_with_the_lost_write_keeps_it_and_warns_until_its_files_are_moved_away(bool needsSnapshot, bool reusesTerm)
    {
        var limits = new QueenLimits { SnapshotEntries = 40, TrailingEntries = 2 };
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, limits, later: 1);
        await LoseWriteAsync(cluster, reusesTerm);
        // The second snapshot knows the lost entry's place only from the first.
        for (int round = 0; needsSnapshot && round < 2; round++)
        {
            ApplyResult first = await cluster.MustPutAsync(1, "other", "later");
            for (int i = 0; i < 2 * limits.SnapshotEntries; i++) await cluster.MustPutAsync(1, "other", "later");
            await cluster.UntilCompactedAsync(first);
        }

        await cluster.StartMemberAsync(0);
        await cluster.Eventually(() => cluster.Lines.Any(line => line.StartsWith("1 FAILED", StringComparison.Ordinal)), "its stop");
        await cluster.StartMemberAsync(0);
        await cluster.Eventually(() => !cluster[0].IsRebuilding, "its rebuild");
        await cluster.KillAsync(0);
        await cluster.StartMemberAsync(0);

        Assert.Equal("before", await cluster.ReadAsync(0, "key"));
        Assert.True(cluster[0].Status.ToReport().KeepsDivergedFiles);
        Assert.Contains(cluster[0].Status.Warnings, warning => warning.Contains("diverged/", StringComparison.Ordinal));
        Directory.Move(Path.Combine(cluster.DirectoryOf(0), "diverged"), cluster.DirectoryOf(Spare));
        await cluster.Eventually(() => cluster[0].Status.Warnings.IsEmpty, "the end of the warning");
        Assert.Equal("acknowledged", await RecoverValueAsync(Path.Combine(cluster.DirectoryOf(Spare), "1")));
    }

    [Theory]
    [InlineData("1.moving", "1")]
    [InlineData("1.txt", "2")]
    public async Task Only_an_interrupted_move_goes_on_in_the_same_folder(string note, string folder)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(1);
        await cluster.MustPutAsync(0, "key", "acknowledged");
        await cluster.KillAsync(0);
        string diverged = Path.Combine(cluster.DirectoryOf(0), "diverged");
        Directory.CreateDirectory(Path.Combine(diverged, "1", "journal"));
        await File.WriteAllTextAsync(Path.Combine(diverged, "1", "journal", "earlier"), "");
        await File.WriteAllTextAsync(Path.Combine(diverged, note), "");
        using (var mark = EndMark.Open(cluster.DiskOf(0), "mark", First)) Assert.Equal(DiskStatus.Ok, mark.SetCondemned(true));

        await cluster.StartMemberAsync(0);

        Assert.Equal("acknowledged", await RecoverValueAsync(Path.Combine(diverged, folder)));
    }

    /// <summary>Leaves the first member stopped, with a write that the other two lack.</summary>
    /// <param name="reusesTerm">The lagging member leads, so that both histories go on with an election in the next term.</param>
    private static async Task LoseWriteAsync(LocalCluster cluster, bool reusesTerm)
    {
        await cluster.UntilAnnouncedAsync();
        if (reusesTerm) await cluster[await cluster.LeaderAsync()].TransferLeadershipAsync(LocalCluster.IdOf(2), CancellationToken.None);
        for (int at = 0; at < 3; at++) await cluster.MustPutAsync(at, "key", "before");
        await cluster.KillAsync(1);
        cluster.CopyDirectory(1, Spare);
        await cluster.StartMemberAsync(1);
        await cluster.KillAsync(2);
        ApplyResult written = await cluster.MustPutAsync(0, "key", "acknowledged");
        await cluster.Eventually(() => AppliedInMark(cluster) >= written.Index, "the note in the mark");
        await cluster.KillAsync(0);
        await cluster.KillAsync(1);

        Directory.Delete(cluster.DirectoryOf(1), recursive: true);
        Directory.Move(cluster.DirectoryOf(Spare), cluster.DirectoryOf(1));
        await cluster.StartMemberAsync(1);
        await cluster.StartMemberAsync(2);
        await cluster.MustPutAsync(1, "other", "value");
    }

    private static LogIndex AppliedInMark(LocalCluster cluster)
    {
        using var mark = EndMark.Open(cluster.DiskOf(0), "mark", First);
        return mark.Applied.Index;
    }

    private static async Task<string?> RecoverValueAsync(string folder)
    {
        var options = new QueenOptions { Disk = new LinuxDisk(folder), Cluster = new ClusterId(0xBEE), Self = LocalCluster.IdOf(0) };
        QueenRecovery.KeepOnly(options, new WallTime(DateTime.UtcNow.Ticks));
        await using QueenServer alone = await QueenServer.StartAsync(options);
        ReadResult read = await alone.ReadAsync(CancellationToken.None);
        return LocalCluster.Value(read.Snapshot!, "key");
    }
}
