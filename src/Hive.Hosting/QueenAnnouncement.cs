using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Storage;
using Hive.Configuration;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// Publishes the address of this queen's Kubernetes API server, attached to a lease. The
/// <c>kubernetes</c> Service then points to the running queens. Also stores the cluster's CA
/// certificate for pods, and the first record of its settings.
/// </summary>
internal sealed class QueenAnnouncement(IQueen queen, QueenEntry self, CertificateFolder certificates, ILogger log)
{
    private const long TimeToLiveSeconds = 10;
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(2);

    /// <summary>A failed renewal is repeated sooner.</summary>
    private static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(4), RenewAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Runs until cancelled. Grants a lease, writes the records and renews the lease. Starts again
    /// if the lease is lost.
    /// </summary>
    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            if (await AnnounceAsync(run.Cancellation) is { } lease) await KeepAsync(lease, run);
            await run.PauseAsync(RetryAfter);
        }
    }

    private async Task<LeaseId?> AnnounceAsync(CancellationToken cancellation)
    {
        var lease = new LeaseId(Random.Shared.NextInt64(1, long.MaxValue));
        byte[] record = QueenApiRecord.Write(IPEndPoint.Parse(self.Home));
        var put = new PutOperation(Encoding.UTF8.GetBytes(HiveKeys.Queen(self.Id)), record, lease);
        foreach (Command command in SessionOpening.Commands(queen.OpensSessions, lease, TimeToLiveSeconds, put))
        {
            ProposalResult result = await queen.ProposeAsync(command, cancellation);
            if (result.Applied is not { Error: StoreError.None }) return null;
        }
        await LeaveAuthorityAsync(cancellation);
        await InheritSettingsAsync(cancellation);
        log.ApiAnnounced(self.Name, self.Home);
        return lease;
    }

    private async Task LeaveAuthorityAsync(CancellationToken cancellation)
    {
        byte[] pem = SystemFile.ReadBytes(certificates.AuthorityFile);
        byte[] key = Encoding.UTF8.GetBytes(HiveKeys.ClusterCa);
        if (queen.Store.Snapshot().Get(key) is { } present)
        {
            string stored = Encoding.UTF8.GetString(present.Value.Span);
            bool hasMissedRenewal = AuthorityRenewal.Renews(stored, Encoding.UTF8.GetString(pem));
            if (hasMissedRenewal || present.Value.Span.SequenceEqual(pem)) return;
        }
        var put = new PutOperation(key, pem);
        // A store without the certificate is new. So a store with the certificate and without settings is from an earlier release.
        var founding = new TxnOperation(
            [Absent(key), Absent(StoredSettings.Key)],
            [put, new PutOperation(StoredSettings.Key, ClusterSettings.Defaults.ToJson())], [put]);
        await queen.ProposeAsync(new MutateCommand(founding) { IsEssential = true }, cancellation);
    }

    /// <summary>Stores the settings of an upgraded cluster, as soon as all its queens know settings.</summary>
    private async Task InheritSettingsAsync(CancellationToken cancellation)
    {
        if (queen.Status.Level < StoredSettings.Level || !StoredSettings.Read(queen.Store.Snapshot()).IsInherited) return;
        var first = new TxnOperation(
            [Absent(StoredSettings.Key)], [new PutOperation(StoredSettings.Key, ClusterSettings.Inherited.ToJson())], []);
        await queen.ProposeAsync(new MutateCommand(first) { IsEssential = true }, cancellation);
    }

    private static Comparison Absent(ReadOnlyMemory<byte> key) => new(CompareTarget.Mod, CompareResult.Equal, key, Number: 0);

    private async Task KeepAsync(LeaseId lease, LoopRun run)
    {
        TimeSpan pause = TimeSpan.Zero;
        while (true)
        {
            await run.PauseAsync(pause);
            pause = RenewAgainAfter;
            // A queen that refuses calls must leave the Service.
            if (queen.Alarm.Stall.RefusesCalls) continue;
            (QueenCode code, long timeToLive) = await queen.RenewSessionAsync(lease, run.Cancellation);
            if (code == QueenCode.Ok && timeToLive == 0) return;
            if (code == QueenCode.Ok) pause = RenewEvery;
            await InheritSettingsAsync(run.Cancellation);
        }
    }
}
