using System.Formats.Asn1;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;
using Hive.Store;

namespace Hive.Api.Authentication;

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

    /// <summary>The node's last removal.</summary>
    public async ValueTask<Outcome<RemoveAnswer>> FindAsync(string node, CancellationToken cancellation)
    {
        if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        return Last(at, node) is { } removal ? new RemoveAnswer(node, removal.Seconds) : StatusErrors.NotFound("removals", "", node);
    }

    /// <summary>The <see cref="RemovalMark"/> for the certificate of a joining node.</summary>
    public async ValueTask<Outcome<long>> MarkAsync(string node, CancellationToken cancellation) =>
        (await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error) ? Last(at, node)?.Mark ?? 0 : error;

    /// <summary>The mark for the successor of a certificate. A removal since the request was authenticated refuses it.</summary>
    public Outcome<long> MarkOfRenewal(string node, X509Certificate2 present)
    {
        StoreSnapshot at = storage.Local;
        long local = Last(at, node)?.Mark ?? 0;
        // This queen's store may be behind the one that has marked the present certificate.
        return Judge(at, node, present) is { } error ? error : Math.Max(local, RemovalMark.Of(present) ?? 0);
    }

    /// <summary>Tells a drone whether the certificate of a drone that calls it is void.</summary>
    public async ValueTask<Outcome<PeerAnswer>> JudgePeerAsync(PeerRequest peer, CancellationToken cancellation)
    {
        if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(peer.Certificate);
            string node = CertificateNames.NodeOf(CertificateNames.Of(certificate).CommonName);
            return new PeerAnswer(Judge(at, node, certificate)?.Message ?? "");
        }
        catch (Exception malformed) when (malformed is CryptographicException or AsnContentException or ArgumentException)
        {
            return StatusErrors.BadRequest("certificate must be a certificate in PEM");
        }
    }

    /// <summary>Why a drone's certificate is invalid. Null if it is valid.</summary>
    public StatusError? Judge(StoreSnapshot at, string node, X509Certificate2 certificate)
    {
        if (Last(at, node) is not { } removal) return null;
        long? mark = RemovalMark.Of(certificate);
        // A later mark than the store knows is from before a restore. Then only the times can tell, as without a mark.
        bool byTime = mark is null || mark > removal.Mark;
        if (byTime ? CertificateLife.IssuedAt(certificate).ToUnixTimeSeconds() > removal.Seconds : mark == removal.Mark) return null;
        var removed = DateTimeOffset.FromUnixTimeSeconds(removal.Seconds);
        string future = byTime && removed > time.GetUtcNow()
            ? ". That time is in the future: before `hive certs` can help, "
                + $"correct the clocks and run {ShellCommand.Cite($"hive node remove {node}")} again"
            : "";
        return Refusal(node, removed, future);
    }

    /// <summary>The answer to each call with a void certificate. A drone that gets it stops its pods.</summary>
    public static StatusError Refusal(string node, DateTimeOffset removed, string remark = "") => StatusErrors.Unauthorized with
    {
        Message = $"Unauthorized: node {node} {MessageParts.NodeRemoved} at {removed:u}; "
            + $"`hive token create` on a queen prints a command with which this machine can join again{remark}",
    };

    private static Removal? Last(StoreSnapshot at, string node) =>
        at.Get(KeySpace.Bytes(HiveKeys.RemovedNode(node))) is { } record
            && long.TryParse(record.Value.Span, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds)
            ? new Removal(seconds, record.ModRevision.Value)
            : null;

    private sealed record Removal(long Seconds, long Mark);
}
