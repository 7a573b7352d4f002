using static Hive.Store.Tests.StoreDriver;

namespace Hive.Store.Tests;

public sealed class BranchTests
{
    private readonly StoreDriver _store = new();

    private StoreBranch Branch(Revision at = default)
    {
        Assert.Equal(StoreError.None, StoreBranch.TryMake(_store.Store.Snapshot(), at, [B("a/"), B("b/")], out var branch));
        return branch!;
    }

    private static string? Value(StoreBranch branch, string key) => branch.Store.Snapshot().Get(B(key)) is { } kv ? S(kv.Value) : null;

    [Fact]
    public void Branch_contains_the_keys_with_its_prefixes()
    {
        _store.Put("a/1", "one");
        var second = _store.Put("b/2", "two");
        _store.Put("c/3", "three");
        _store.Put("a/1", "new");
        var branch = Branch();
        Assert.Equal(("new", "two", null), (Value(branch, "a/1"), Value(branch, "b/2"), Value(branch, "c/3")));
        Assert.Equal(second, branch.Store.Snapshot().Get(B("b/2"))!.ModRevision);
        Assert.Equal(_store.Store.Revision, branch.Store.Revision);
    }

    [Fact]
    public void Branch_can_start_at_any_kept_revision()
    {
        var first = _store.Put("a/1", "one");
        _store.Delete("a/1");
        Assert.Equal("one", Value(Branch(first), "a/1"));
        Assert.Null(Value(Branch(), "a/1"));
        _store.Apply(new CompactCommand(_store.Store.Revision));
        Assert.Equal(StoreError.Compacted, StoreBranch.TryMake(_store.Store.Snapshot(), first, [B("a/")], out _));
    }

    [Fact]
    public void Writes_to_a_branch_do_not_change_the_original()
    {
        _store.Put("a/1", "one");
        var branch = Branch();
        var revision = _store.Store.Revision;
        branch.Apply(new MutateCommand(new PutOperation(B("a/1"), B("other"))));
        Assert.Equal(revision.Next, branch.Store.Revision);
        Assert.Equal(("other", "one", revision), (Value(branch, "a/1"), _store.Value("a/1"), _store.Store.Revision));
    }

    [Fact]
    public void Leases_of_a_branch_expire_by_its_own_time()
    {
        _store.Apply(new LeaseGrantCommand(new LeaseId(7), 10));
        _store.Put("a/1", "one", lease: 7);
        var branch = Branch();
        branch.Advance(TimeSpan.FromSeconds(9));
        Assert.Equal("one", Value(branch, "a/1"));
        branch.Advance(TimeSpan.FromSeconds(2));
        Assert.Null(Value(branch, "a/1"));
        Assert.Equal("one", _store.Value("a/1"));
    }

    [Fact]
    public void Copy_ends_when_it_is_cancelled()
    {
        _store.Put("a/1", "one");
        Assert.Throws<OperationCanceledException>(() =>
            StoreBranch.TryMake(_store.Store.Snapshot(), Revision.Zero, [B("a/")], out _, new CancellationToken(canceled: true)));
    }
}
