using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Platform.Certificates;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>
/// Nodes that were removed from the cluster for ever. Deleting the Node object is not enough,
/// because the drone would register it again. So the machine's certificates also become invalid. If
/// the machine joins again, it gets a new certificate.
/// </summary>
public sealed class RemovedNodes(ObjectStorage storage, StoreClient store, TimeProvider time)
{
    /// <summary>Invalidates the node's current certificates.</summary>
    public async ValueTask<Outcome<RemoveAnswer>> RemoveAsync(string node, CancellationToken cancellation)
    {
        long now = time.GetUtcNow().ToUnixTimeSeconds();
        var put = new PutOperation(KeySpace.Bytes(HiveKeys.RemovedNode(node)),
            Encoding.ASCII.GetBytes(now.ToString(CultureInfo.InvariantCulture)), LeaseId.None);
        Outcome<ApplyResult> written = await store.MutateAsync(new MutateCommand(put) { IsEssential = true }, cancellation);
        return written.TryGet(out _, out StatusError? error) ? new RemoveAnswer(node, now) : error;
    }

    /// <summary>Why a drone's certificate is invalid. Null if it is valid.</summary>
    public StatusError? Judge(string node, X509Certificate2 certificate)
    {
        if (storage.Local.Get(KeySpace.Bytes(HiveKeys.RemovedNode(node))) is not { } record) return null;
        if (!long.TryParse(record.Value.Span, NumberStyles.None, CultureInfo.InvariantCulture, out long removed)) return null;
        if (CertificateLife.IssuedAt(certificate).ToUnixTimeSeconds() > removed) return null;
        return StatusErrors.Unauthorized with
        {
            Message = $"Unauthorized: node {node} was removed from the cluster at {DateTimeOffset.FromUnixTimeSeconds(removed):u}; `hive token create` on a queen prints a command with which this machine can join again",
        };
    }
}
