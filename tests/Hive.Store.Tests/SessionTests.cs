using System.Buffers;
using Hive.Store.Transfer;
using Xunit;

namespace Hive.Store.Tests;

public sealed class SessionTests
{
    private static readonly LeaseId Lease = new(7);
    private static readonly byte[] Key = "session"u8.ToArray();
    private readonly KeyValueStore _store = new();

    [Fact]
    public void Log_neither_ends_nor_renews_a_session()
    {
        Open(Lease);

        ApplyResult renewal = Apply(new LeaseRenewCommand([Lease]), TimeSpan.FromDays(1));

        Assert.Equal(LeaseRenewResult.AskLeader, Assert.IsType<LeaseRenewResult>(renewal.Result).TimeToLiveSeconds[0]);
        Assert.NotNull(_store.Snapshot().Get(Key));
    }

    [Fact]
    public void Opening_that_loses_its_key_leaves_no_session()
    {
        Open(Lease);
        Open(new LeaseId(8));

        Assert.Equal(Lease, Assert.Single(_store.Sessions).Key);
    }

    [Fact]
    public void Expired_lease_is_not_adopted()
    {
        Apply(new LeaseGrantCommand(Lease, 4));
        Apply(new SessionAdoptCommand([Lease]), TimeSpan.FromSeconds(4));

        Assert.Empty(_store.Sessions);
    }

    [Fact]
    public void Export_for_clients_keeps_a_session_without_its_new_kind()
    {
        Open(Lease);
        byte[] forQueen = _store.Snapshot().Export().Single().ToArray();
        byte[] forClient = _store.Snapshot().ExportForClient().Single().ToArray();

        int kindAt = forQueen.AsSpan().CommonPrefixLength(forClient);
        var item = new Wire.WireReader(forClient.AsMemory(kindAt));
        Assert.Equal(StateFormat.Session, forQueen[kindAt]);
        Assert.Equal((StateFormat.Lease, 7L, 4L), (item.Byte(), item.Signed(), item.Signed()));
        Assert.True(item.Signed() < TimeSpan.TicksPerSecond, "an earlier release must find the lease expired");
        foreach (byte[] chunk in (byte[][])[forQueen, forClient])
        {
            var import = new StateImport();
            Assert.True(import.Add(chunk));
            var copy = new KeyValueStore();
            copy.Install(import);
            Assert.Equal(4, copy.Sessions[Lease]);
            Assert.Equal(_store.Digest, copy.Digest);
        }
    }

    [Fact]
    public void End_of_a_client_session_spares_a_later_lease_with_its_id()
    {
        var grant = new LeaseGrantCommand(Lease, 4) { IsClientSession = true };
        LogIndex first = Apply(grant).Index;
        Apply(new LeaseRevokeCommand(Lease));
        LogIndex second = Apply(grant).Index;

        Assert.Equal(StoreError.LeaseNotFound, Apply(new ClientSessionEndCommand(Lease, first), TimeSpan.FromDays(1)).Error);
        Assert.Equal(StoreError.None, Apply(new ClientSessionEndCommand(Lease, second)).Error);
        Assert.Null(_store.Snapshot().FindLease(Lease));
    }

    [Fact]
    public void Both_exports_keep_a_client_session()
    {
        Apply(new LeaseGrantCommand(Lease, 4));
        LogIndex opened = Apply(new ClientSessionAdoptCommand([Lease])).Index;
        byte[] forQueen = _store.Snapshot().Export().Single().ToArray();
        byte[] forClient = _store.Snapshot().ExportForClient().Single().ToArray();

        int kindAt = forQueen.AsSpan().CommonPrefixLength(forClient);
        Assert.Equal((StateFormat.ClientSession, StateFormat.Lease), (forQueen[kindAt], forClient[kindAt]));
        foreach (byte[] chunk in (byte[][])[forQueen, forClient])
        {
            var import = new StateImport();
            Assert.True(import.Add(chunk));
            var copy = new KeyValueStore();
            copy.Install(import);
            Assert.Equal(new ClientSession(4, opened), copy.ClientSessions[Lease]);
            Assert.Equal(_store.Digest, copy.Digest);
        }
    }

    private void Open(LeaseId lease)
    {
        var absent = new Comparison(CompareTarget.Mod, CompareResult.Equal, Key, Number: 0);
        Apply(new SessionOpenCommand(lease, 4, new TxnOperation([absent], [new PutOperation(Key, Key, lease)], [])));
    }

    private ApplyResult Apply(Command command, TimeSpan at = default)
    {
        var entry = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(command, entry);
        return _store.Apply(_store.AppliedIndex.Next, new Term(1), new Stamp(new LogTime(at.Ticks), default), entry.WrittenMemory);
    }
}
