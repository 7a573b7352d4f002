using Hive.Api.Http;
using Hive.Api.Queens;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;
using Hive.Upgrades;

namespace Hive.Api.Upgrades;

/// <summary>Reads what the planner of upgrades needs, and writes what it decides.</summary>
internal sealed class UpgradeRecords(IQueen queen, StoreClient store, ObjectStorage storage, QueenProbe probe, ApiServerOptions options)
{
    private static readonly byte[] Key = KeySpace.Bytes(UpgradeSeal.Key);

    private UpgradeSeal Seal => field ??= new(options.ServiceAccountKey, queen.Status.Cluster);

    /// <summary>The record that this queen has applied, if it needs the machines.</summary>
    public UpgradeRecord? Active => Read(storage.Local) is { } record && record.NeedsMachines(options.Time.GetUtcNow()) ? record : null;

    public UpgradeRecord? Read(StoreSnapshot at) => at.Get(Key) is null ? null : Seal.Read(at);

    /// <summary>Applies a decision to the newest record. An unchanged record is not written.</summary>
    public async Task<Outcome<UpgradeView>> ChangeAsync(Func<UpgradeView, Outcome<UpgradeView>> decide, CancellationToken cancellation)
    {
        for (int attempt = 0; attempt <= options.Limits.ConflictRetries; attempt++)
        {
            ProbedQueen[] queens = await probe.AskAsync(cancellation);
            if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            var before = new UpgradeView(Read(at), [.. queens.Select(HealthOf), .. NodesOf(at)]);
            if (!decide(before).TryGet(out UpgradeView? after, out error)) return error;
            if (after.Record is null || UpgradeJson.Write(after.Record).SequenceEqual(UpgradeJson.Write(before.Record))) return after;
            if (!(await WriteAsync(at, after.Record, cancellation)).TryGet(out Revision? written, out error)) return error;
            if (written is not null && at.Get(Key) is not null) return after;
        }
        return StatusErrors.Unavailable("too many machines report at the same time; try again");
    }

    /// <summary>A missing key is only created, because the seal needs the revision of that.</summary>
    private async Task<Outcome<Revision?>> WriteAsync(StoreSnapshot at, UpgradeRecord record, CancellationToken cancellation)
    {
        byte[] value = at.Get(Key) is { } pair
            ? Seal.Write(record with { Changed = options.Time.GetUtcNow() }, pair.CreateRevision, pair.Version + 1)
            : [];
        var write = new TxnOperation(
            [ObjectStorage.Unchanged(UpgradeSeal.Key, at.Get(Key)?.ModRevision ?? Revision.Zero)], [new PutOperation(Key, value)], []);
        return ObjectWriter.Committed(await store.MutateAsync(new MutateCommand(write) { IsEssential = true }, cancellation));
    }

    private MemberHealth HealthOf(ProbedQueen probed)
    {
        bool isWell = probed is { Problem: "", Seen.State: "leader" or "follower" or "learner" };
        return new(new(probed.Member.Name, IsQueen: true), isWell ? null : $"{probed.Seen.State}: {probed.Problem}".TrimEnd(':', ' '),
            Votes: !probed.Member.IsLearner, Leads: probed.Member.Id == queen.Status.Leader);
    }

    private IEnumerable<MemberHealth> NodesOf(StoreSnapshot at) =>
        from node in storage.Scan<Node>(at, "")
        let isReady = node.Status.Conditions.Find(NodeConditionType.Ready) is { Status: ConditionStatus.True }
        let hasSession = Drones.Sessions.Find(at, node.Name) is not null
        select new MemberHealth(new(node.Name, IsQueen: false), isReady && hasSession ? null : "is not Ready");
}
