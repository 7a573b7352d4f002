using Hive.Store.State;
using static Hive.Store.Tests.StoreDriver;

namespace Hive.Store.Tests;

/// <summary>Keys with many versions, which are linked lists.</summary>
public sealed class LongHistoryTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void All_kept_versions_of_a_key_can_be_read(bool copied)
    {
        var store = new StoreDriver();
        var values = new Dictionary<long, string?>();
        for (var i = 0; i < 1_500; i++)
        {
            // Deletes the key sometimes: after one version, after several, and after more than the length of a chain that reads
            // follow.
            var deletes = i % 97 == 96 || i % 500 is 20 or 22;
            if (i % 3 == 0) values[store.Put("another", "x").Value] = values.GetValueOrDefault(store.Store.Revision.Value - 1);
            values[(deletes ? store.Delete("key") : store.Put("key", $"{i}")).Value] = deletes ? null : $"{i}";
        }
        var compacted = store.Store.Revision.Value / 3;
        store.Apply(new CompactCommand(new Revision(compacted)));
        if (copied) store = new StoreDriver(CopyOf(store.Store.Snapshot()));
        for (var at = compacted; at <= store.Store.Revision.Value; at++)
        {
            var read = store.Range("key", at: at).Kvs;
            Assert.Equal(values[at], read.IsEmpty ? null : S(read[0].Value));
            Assert.Equal(read.Length, store.Range("key", "l", at: at).Kvs.Length);
        }
    }

    /// <summary>
    /// Memory compaction moves records of a block that still contains versions for old revisions.
    /// </summary>
    [Fact]
    public void Versions_can_be_read_after_memory_compaction()
    {
        const int Keys = 100;
        var store = new StoreDriver();
        for (var i = 0; i < Keys; i++)
        {
            store.Put($"deleted {i}", $"{i}");
            for (var version = 1; version <= 16; version++) store.Put($"overwritten {i}", $"{i}");
            store.Put("large", new string('x', 200_000));
        }
        var kept = store.Store.Revision;
        for (var i = 0; i < Keys; i++)
        {
            store.Delete($"deleted {i}");
            store.Put($"overwritten {i}", "new");
        }
        var before = store.Store.Bytes.TotalBytes;
        store.Apply(new CompactCommand(kept));
        for (var i = 0; i < 2_000; i++) store.Apply(new TickCommand());
        Assert.True(store.Store.Bytes.TotalBytes < before / 2, "nothing was cleaned");
        for (var i = 0; i < Keys; i++)
        {
            Assert.Equal($"{i}", S(store.Range($"deleted {i}", at: kept.Value).Kvs[0].Value));
            Assert.Equal($"{i}", S(store.Range($"overwritten {i}", at: kept.Value).Kvs[0].Value));
        }
        store.Apply(new CompactCommand(store.Put("the last change ends no version", "")));
        for (var i = 0; i < 10; i++) store.Apply(new TickCommand());
        Assert.Equal(0, store.Store.Bytes.HistoryBytes);
    }

    /// <summary>
    /// Each read gets a state whose chain of versions is cut, except for a few links at the newest
    /// version and at the wanted one. So a read that takes more steps finds nothing.
    /// </summary>
    [Fact]
    public void Read_at_an_old_revision_skips_most_newer_versions()
    {
        const int Versions = 100_000, Reads = 2_000;
        var store = new StoreDriver();
        for (var i = 0; i < Versions; i++) store.Put("key", "value");
        var snapshot = store.Store.Snapshot();
        for (var i = 1; i <= Reads; i++)
        {
            var at = 1 + i * (long)(Versions / Reads);
            var cut = WithLinksOnlyAfter(snapshot, at, snapshot.Revision.Value - Links);
            Assert.Equal(at, Assert.Single(Range(cut, new RangeQuery(B("key")) { At = new Revision(at) }).Kvs).ModRevision.Value);
        }
        var unlinked = WithLinksOnlyAfter(snapshot, snapshot.Revision.Value - Links);
        Assert.Empty(Range(unlinked, new RangeQuery(B("key")) { At = new Revision(Versions / 2) }).Kvs);
    }

    private const int Links = 16;

    /// <summary>A change links a version to the one before. Keeps only the first changes after each of the revisions.</summary>
    private static StoreSnapshot WithLinksOnlyAfter(StoreSnapshot snapshot, params long[] revisions)
    {
        var roots = snapshot.Roots with { Changes = default };
        foreach (var revision in revisions.SelectMany(first => Enumerable.Range(1, Links).Select(step => first + step)))
        {
            var position = new ChangePosition(revision, 0);
            if (!snapshot.Roots.Changes.TryFind(new ChangeOrder(), position, out var change)) continue;
            roots.Changes.Upsert(edit: 1, new ChangeOrder(), position, change, out _);
        }
        return new StoreSnapshot(roots, default);
    }
}
