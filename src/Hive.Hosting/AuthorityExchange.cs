using System.Text;
using Hive.Configuration;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;

namespace Hive.Hosting;

/// <summary>
/// Brings a renewed certificate of the authority from one queen's folder into the store, and from the
/// store into the folders of the others. Pods get it from the store. The later end wins.
/// </summary>
internal sealed class AuthorityExchange(IQueen queen, ClusterFile cluster)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);
    private static readonly byte[] Key = Encoding.UTF8.GetBytes(HiveKeys.ClusterCa);

    private readonly CertificateFolder _folder = ClusterCertificates.FolderOf(cluster);

    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            await run.NextBeatAsync(LookEvery);
            try
            {
                await ExchangeAsync(run.Cancellation);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                run.Fail(failure.Message);
            }
        }
    }

    private async Task ExchangeAsync(CancellationToken cancellation)
    {
        // The queen's announcement stores the first certificate.
        if (queen.Store.Snapshot().Get(Key) is not { } entry) return;
        string stored = Encoding.UTF8.GetString(entry.Value.Span);
        string own = SystemFile.ReadText(_folder.AuthorityFile);
        if (own == stored) return;

        if (AuthorityRenewal.Renews(own, stored))
        {
            var put = new PutOperation(Key, Encoding.UTF8.GetBytes(own));
            await queen.ProposeAsync(new MutateCommand(put) { IsEssential = true }, cancellation);
        }
        else if (AuthorityRenewal.Renews(stored, own))
        {
            using DirectoryLock held = await DirectoryLock.TakeAsync(_folder.Path, cancellation);
            _folder.TakeRenewedAuthority(stored);
            if (_folder.Has(ClusterCertificates.Admin)) ClusterCertificates.WriteClients(cluster, _folder);
        }
    }
}
