using System.Text;
using Hive.Store;
using Xunit;
using static Hive.Queen.Tests.LocalCluster;

namespace Hive.Queen.Tests;

public sealed class QuotaTests
{
    private const long Quota = 2 << 20;
    private static readonly string Large = new('x', 100_000);

    [Fact]
    public void An_older_release_reads_the_attributes_without_the_quota()
    {
        var old = new MemberAttributes("queen", ["https://a:1"], ["https://a:2"]) { Entries = MemberAttributes.NewestEntries };
        ReadOnlyMemory<byte> encoded = (old with { Quota = 5L << 32 }).Encode();
        Assert.True(encoded.Span.StartsWith(old.Encode().Span));
        Assert.Equal(5L << 32, MemberAttributes.Decode(encoded).Quota);
        Assert.Equal(0, MemberAttributes.Decode(old.Encode()).Quota);
    }

    [Theory]
    [InlineData(100_000, 30)]
    [InlineData(3000, 900)]
    public async Task Writers_on_all_members_stop_at_the_smallest_quota(int valueBytes, int writers)
    {
        await using LocalCluster cluster = await StartAsync(100 * Quota, Quota, 0);
        await Task.WhenAll(Enumerable.Range(0, writers).Select(writer => FillAsync(cluster, writer % 3, $"k/{writer}/", valueBytes)));
        await cluster.ReadAsync(0, "k");
        Assert.InRange(cluster[0].Status.Space.Used, Quota, Quota + Quota / 8 + 3 * valueBytes);
        Assert.Equal(SpaceLevel.Full, cluster[0].Status.Space.Level);
    }

    [Fact]
    public async Task A_full_store_accepts_what_does_not_grow_and_deleting_makes_room()
    {
        await using LocalCluster cluster = await StartAsync(Quota);
        await FillAsync(cluster, 0, "k/", Large.Length);
        Assert.Equal(StoreError.NoSpace, await TryAsync(cluster, Put("k/0", Large + "x")));
        Assert.Equal(StoreError.NoSpace, await TryAsync(cluster, new LeaseGrantCommand(new LeaseId(7), 60)));
        Assert.Equal(StoreError.None, await TryAsync(cluster, Put("k/0", Large)));
        Assert.Equal(StoreError.None, await TryAsync(cluster, new LeaseGrantCommand(new LeaseId(7), 60) { IsEssential = true }));
        for (int round = 0; round < 3; round++)
        {
            Assert.Equal(StoreError.None, await TryAsync(cluster, Delete("k/")));
            Assert.InRange(await FillAsync(cluster, 0, "k/", Large.Length), 20, 22);
            Assert.InRange(cluster[0].Store.Bytes.InUseBytes, Quota / 2, Quota * 3 / 2);
        }
    }

    [Fact]
    public async Task The_history_of_a_busy_key_stays_within_the_quota()
    {
        await using LocalCluster cluster = await StartAsync(Quota);
        for (int i = 0; i < 100; i++)
        {
            Assert.Equal(StoreError.None, (await cluster.MustPutAsync(0, "busy", Large)).Error);
            Assert.InRange(cluster[0].Store.Bytes.InUseBytes, 0, Quota * 5 / 4);
        }
        Assert.InRange(cluster[0].Store.Snapshot().Versions("busy"u8.ToArray()).Count(), 10, 26);
    }

    [Fact]
    public async Task A_repeated_request_gets_its_first_answer_from_a_full_store()
    {
        await using LocalCluster cluster = await StartAsync(Quota);
        MutateCommand once = Put("once", "1") with { RequestId = 77 };
        Assert.Equal(StoreError.None, await TryAsync(cluster, once));
        await TryAsync(cluster, Delete("once"));
        await FillAsync(cluster, 0, "k/", Large.Length);
        Assert.Equal(StoreError.None, await TryAsync(cluster, once));
        Assert.Null(await cluster.ReadAsync(0, "once"));
    }

    [Fact]
    public async Task A_store_above_its_quota_opens_and_has_a_bounded_reserve_for_small_updates_of_objects()
    {
        await using LocalCluster cluster = await StartAsync(4 * Quota);
        // Each object counts three times.
        Assert.InRange(await FillAsync(cluster, 0, "objects/", Large.Length), 28, 29);
        await cluster.KillAsync(0);
        cluster.OptionsOf = (_, options) => With(options, Quota);
        await cluster.StartMemberAsync(0);
        await cluster.LeaderAsync();
        Assert.Equal(Large, await cluster.ReadAsync(0, "objects/27"));
        long opened = cluster[0].Status.Space.Used;
        Assert.InRange(opened, 4 * Quota, 5 * Quota);
        Assert.Equal(StoreError.NoSpace, await TryAsync(cluster, Put("objects/new", "1")));
        Assert.Equal(StoreError.NoSpace, await TryAsync(cluster, Put("objects/0", Large + Large)));
        int updates = 0;
        while (updates < 100 && await TryAsync(cluster, Put("objects/0", Large + new string('y', 4000 * ++updates))) == StoreError.None)
        {
        }
        Assert.InRange(cluster[0].Status.Space.Used - opened, Quota / 16, Quota / 8 + 12_000);
        Assert.Equal(SpaceLevel.Exhausted, cluster[0].Status.Space.Level);
    }

    private static async Task<LocalCluster> StartAsync(params long[] quotas)
    {
        LocalCluster cluster = await LocalCluster.StartAsync(quotas.Length);
        cluster.OptionsOf = (at, options) => With(options, quotas[at]);
        for (int at = 0; at < quotas.Length; at++)
        {
            await cluster.KillAsync(at);
            await cluster.StartMemberAsync(at);
        }
        await cluster.LeaderAsync();
        await cluster.Eventually(
            () => cluster.Running.All(member => member.Status.Space.Quota == quotas.Where(quota => quota > 0).Min()), "one quota");
        return cluster;
    }

    private static QueenOptions With(QueenOptions options, long quota) =>
        options with { Quota = quota, Decoded = new DecodedKeys("objects/"u8.ToArray(), value => 2 * value.Length) };

    /// <summary>Writes new keys until one is refused. Returns their number.</summary>
    private static async Task<int> FillAsync(LocalCluster cluster, int at, string prefix, int valueBytes)
    {
        for (int written = 0; written < 500; written++)
        {
            if ((await cluster.MustPutAsync(at, prefix + written, Large[..valueBytes])).Error == StoreError.NoSpace) return written;
        }
        throw new InvalidOperationException("no write was refused");
    }

    private static async Task<StoreError> TryAsync(LocalCluster cluster, Command command)
    {
        ProposalResult result = await cluster[0].ProposeAsync(command, CancellationToken.None);
        Assert.Equal(QueenCode.Ok, result.Code);
        return result.Applied!.Error;
    }

    private static MutateCommand Delete(string prefix) =>
        new(new DeleteOperation(Encoding.UTF8.GetBytes(prefix), Encoding.UTF8.GetBytes(prefix + "~")));
}
