using System.Text;
using Hive.Etcd.Import;
using Hive.Etcd.Services.Auth;
using Hive.Etcd.Services.Maintenance;
using Hive.Store;
using Hive.Store.Transfer;

namespace Hive.Etcd.Tests.Import;

/// <summary>A file of etcd is read whole, or not at all.</summary>
public sealed class EtcdSnapshotTests
{
    [Fact]
    public void Keys_keep_their_revisions_versions_and_leases()
    {
        StoreSnapshot state = State(EtcdDatabase.Sample());

        Assert.Equal((9, 5), (state.Revision.Value, state.CompactedAt));
        Assert.Equal([("a", 8, 8, 1, 0), ("b", 6, 6, 1, 0), ("held", 9, 9, 1, 77), ("old", 2, 4, 3, 0)],
            state.Scan("a"u8.ToArray(), "z"u8.ToArray())
                .Select(kv => (Text(kv.Key), kv.CreateRevision.Value, kv.ModRevision.Value, kv.Version, kv.Lease.Value)));
        LeaseView lease = state.FindLease(new LeaseId(77))!;
        Assert.Equal((60, "held"), (lease.GrantedSeconds, Text(lease.Keys.Single())));
    }

    [Fact]
    public void History_reaches_back_to_the_compaction()
    {
        StoreSnapshot state = State(EtcdDatabase.Sample());

        Assert.Equal(StoreError.None, state.History(new Revision(5), out var changes));
        Assert.Equal(["5 Put a", "6 Put a", "6 Put b", "7 Delete a", "8 Put a", "9 Put held"],
            changes.SelectMany(made => made.Events.Select(change => $"{made.Revision} {change.Kind} {Text(change.Kv.Key)}")));
        Assert.Equal(StoreError.None, state.Scan("a"u8.ToArray(), "b"u8.ToArray(), new Revision(6), out var then));
        Assert.Equal("2", Text(then.Single().Value));
        Assert.Equal(StoreError.Compacted, state.History(new Revision(4), out _));
    }

    [Fact]
    public void Users_keep_their_passwords_and_permissions()
    {
        SnapshotReading reading = Read(EtcdDatabase.Sample(BCrypt.Net.BCrypt.HashPassword("secret", 4)).ToSnapshot());
        AuthState auth = AuthGate.Read(reading.Store!.Snapshot());
        (UserRights root, UserRights ann) = (auth.Find("root")!, auth.Find("ann")!);

        Assert.Equal(new EtcdOrigin(HasChecksum: true, Users: 2, Roles: 1, IsAuthEnabled: true), reading.Etcd);
        Assert.Equal((true, false, false),
            (Passwords.IsRight(root.User, "secret"), Passwords.IsRight(root.User, "wrong"), Passwords.IsRight(ann.User, "")));
        Assert.Equal((true, false, false),
            (ann.MayRead("a"u8.ToArray(), default), ann.MayWrite("a"u8.ToArray(), default), ann.MayRead("b"u8.ToArray(), default)));
    }

    [Fact]
    public void Same_file_gives_the_same_state_and_it_survives_an_export()
    {
        StoreSnapshot state = State(EtcdDatabase.Sample());
        var import = new StateImport();

        Assert.All(state.Export(), chunk => Assert.True(import.Add(chunk)));
        Assert.True(import.IsComplete);
        Assert.Equal(state.Digest, Read(EtcdDatabase.Sample().ToDatabase()).Store!.Digest);
    }

    [Fact]
    public void Storage_version_of_etcd_3_6_changes_nothing()
    {
        StoreSnapshot state = State(EtcdDatabase.Sample().Raw("meta", "storageVersion"u8.ToArray(), "3.6.0"u8.ToArray()));

        Assert.Equal((9, 5, State(EtcdDatabase.Sample()).KeyCount), (state.Revision.Value, state.CompactedAt, state.KeyCount));
    }

    [Fact]
    public void Unfinished_compaction_is_finished()
    {
        StoreSnapshot state = State(new EtcdDatabase().Compact(2).Compact(9, "scheduledCompactRev").Delete(4, "gone")
            .Put(6, "a", "1", create: 3, version: 2).Put(7, "a", "2", create: 3, version: 3).Put(8, "b", "1").Delete(9, "b"));

        Assert.Equal((9, 9, 1), (state.Revision.Value, state.CompactedAt, state.KeyCount));
        Assert.Equal(3, state.Versions("a"u8.ToArray()).Single().Kv.Version);
    }

    [Fact]
    public void Revision_of_a_compaction_counts_even_if_no_change_is_left()
    {
        var bumped = new EtcdDatabase().Put(2, "a", "1").Compact(1000, "scheduledCompactRev");

        Assert.Equal(1000, State(bumped.Raw("key", bumped.Place(1000), [])).Revision.Value);
        Assert.Equal(7, State(new EtcdDatabase().Compact(7).Delete(7, "a")).Revision.Value);
        Assert.Equal(1, State(new EtcdDatabase()).Revision.Value);
    }

    [Fact]
    public void Watch_cannot_begin_at_a_deletion_that_is_not_kept()
    {
        StoreSnapshot state = State(new EtcdDatabase().Compact(5).Delete(5, "a").Put(6, "b", "1"));

        Assert.Equal((StoreError.Compacted, StoreError.None),
            (state.History(new Revision(5), out _), state.History(new Revision(6), out _)));
    }

    [Fact]
    public void Lease_with_a_checkpoint_has_only_its_remaining_time()
    {
        StoreSnapshot state = State(new EtcdDatabase().Lease(1, 600, remaining: 20).Lease(2, 600));

        Assert.Equal([20, 600], state.Leases().Select(id => TimeSpan.FromTicks(state.FindLease(id)!.Deadline.Ticks).TotalSeconds));
    }

    [Fact]
    public void History_that_contradicts_itself_is_refused()
    {
        EtcdDatabase[] wrong =
        [
            new EtcdDatabase().Put(2, "a", "1").Put(4, "b", "after a gap"),
            new EtcdDatabase().Put(2, "a", "1").Put(3, "a", "a version is missing", create: 2, version: 3),
            new EtcdDatabase().Put(2, "a", "1").Delete(3, "never there"),
            new EtcdDatabase().Compact(9).Put(2, "a", "created after its change", create: 3),
        ];

        Assert.All(wrong, file => Assert.Contains("does not follow", Read(file.ToSnapshot()).Problem, StringComparison.Ordinal));
    }

    [Fact]
    public void What_Hive_cannot_keep_is_refused_with_the_remedy()
    {
        byte[] costly = EtcdDatabase.Sample("$2a$31$" + new string('a', 53)).ToSnapshot();
        byte[] large = new EtcdDatabase().Put(2, "a", new string('x', 7 << 20)).ToSnapshot();

        Assert.Contains("--bcrypt-cost", Read(costly).Problem, StringComparison.Ordinal);
        Assert.Contains("more than 7 MiB at revision 2", Read(large).Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Snapshot_with_any_changed_byte_is_refused()
    {
        byte[] file = EtcdDatabase.Sample().ToSnapshot();
        for (int at = 0; at < file.Length; at++)
        {
            file[at] ^= 0x10;
            Assert.True(Read(file) is { Store: null, Problem.Length: > 0 }, $"byte {at}");
            file[at] ^= 0x10;
        }
    }

    [Fact]
    public void Truncated_file_is_refused()
    {
        byte[] file = EtcdDatabase.Sample().ToDatabase();
        for (int length = 0; length < file.Length; length++) Assert.True(Read(file[..length]) is { Store: null, Problem.Length: > 0 });
    }

    [Fact]
    public void Database_with_any_zeroed_page_is_refused()
    {
        for (int page = 0; page < EtcdDatabase.Sample().ToDatabase().Length / EtcdDatabase.PageBytes; page++)
        {
            byte[] file = EtcdDatabase.Sample().ToDatabase();
            Span<byte> zeroed = file.AsSpan(page * EtcdDatabase.PageBytes, EtcdDatabase.PageBytes);
            // Only a checksum protects the inside of a value.
            if (!zeroed.ContainsAnyExcept((byte)'x')) continue;
            zeroed.Clear();
            Assert.True(Read(file) is { Store: null, Problem.Length: > 0 }, $"page {page}");
        }
    }

    private static SnapshotReading Read(byte[] file) => SnapshotFileReader.Read(new MemoryStream(file));

    private static StoreSnapshot State(EtcdDatabase database)
    {
        SnapshotReading reading = Read(database.ToSnapshot());
        Assert.Null(reading.Problem);
        return reading.Store!.Snapshot();
    }

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
