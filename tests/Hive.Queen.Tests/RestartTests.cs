using Hive.Journal;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>One member of three restarts, and has no leader.</summary>
public sealed class RestartTests
{
    private static readonly JournalIdentity First = new(new ClusterId(0xBEE), LocalCluster.IdOf(0));

    [Fact]
    public async Task Member_applies_its_log_up_to_the_mark_without_a_leader()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3);
        await cluster.UntilAnnouncedAsync();
        ApplyResult written = await cluster.MustPutAsync(0, "key", "applied");
        await cluster.Eventually(() => AppliedInMark(cluster) >= written.Index, "the note in the mark");
        for (int at = 0; at < 3; at++) await cluster.KillAsync(at);

        await cluster.StartMemberAsync(0);

        await cluster.Eventually(() => LocalCluster.Value(cluster[0].Store.Snapshot(), "key") == "applied", "the write");
    }

    [Fact]
    public async Task Member_whose_mark_is_behind_serves_only_after_it_has_a_leader()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, start: false);
        // The mark is then written only with the next batch.
        cluster.OptionsOf = (_, options) => options with { Limits = options.Limits with { JournalIdle = TimeSpan.FromHours(1) } };
        for (int at = 0; at < 3; at++) await cluster.StartMemberAsync(at);
        await cluster.UntilAnnouncedAsync();
        await cluster.MustPutAsync(0, "key", "applied");
        for (int at = 0; at < 3; at++) await cluster.KillAsync(at);

        await cluster.StartMemberAsync(0);
        Assert.False(await RestartWait.MayServeAsync(cluster[0], CancellationToken.None));
        await cluster.StartMemberAsync(1);

        await cluster.Eventually(() => !cluster[0].IsBehindLastRun, "the end of the wait");
        Assert.Equal("applied", LocalCluster.Value(cluster[0].Store.Snapshot(), "key"));
    }

    private static LogIndex AppliedInMark(LocalCluster cluster)
    {
        using var mark = EndMark.Open(cluster.DiskOf(0), "mark", First);
        return mark.Applied.Index;
    }
}
