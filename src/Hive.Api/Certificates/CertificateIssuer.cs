using Hive.Api.Authentication;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Certificates;

/// <summary>
/// Signs approved requests for client certificates. Every queen with the authority's key tries, and
/// the first write wins, because an issued certificate never changes. If no queen has the key, the
/// leader reports this in the request's status.
/// </summary>
public sealed class CertificateIssuer(
    IQueen queen, ObjectStorage storage, ObjectWriter writer, ICertificateSigner signer, TimeProvider time)
{
    /// <summary>Time for other queens to sign before the leader reports that none can.</summary>
    private static readonly TimeSpan OthersSignWithin = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(5);

    private static WriteIntent Intent => WriteIntent.OfServer(
        new Caller("system:serviceaccount:kube-system:certificate-controller", [Caller.Masters]), "hive-certificates");

    private readonly WakeSignal _wake = new();

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        byte[] prefix = KeySpace.Bytes(KindOf<CertificateSigningRequest>.Definition.StoragePrefix(""));
        using Watcher requests = queen.Store.Watches.Open(new WatchQuery(prefix, KeySpace.End(prefix)), _wake.Set);
        while (true)
        {
            while (requests.TryTake(1 << 20, out _))
            {
                // The current requests are read from the store below.
            }
            foreach (CertificateSigningRequest request in storage.Scan<CertificateSigningRequest>(storage.Local, "")
                .Where(IsWaiting).ToArray())
            {
                // Only the report that no queen has the key is a decision of the leader.
                WriteIntent intent = signer.HoldsKey ? Intent : Intent with { Term = queen.Status.Term };
                if (Decide(request) is not { } change) continue;
                // After a conflict or without a leader, the request is unchanged, and the next round handles it.
                var written = await writer.UpdateAsync(
                    KindOf<CertificateSigningRequest>.Definition, "", request.Metadata.Name, "status", intent,
                    current => IsWaiting((CertificateSigningRequest)current)
                        ? change((CertificateSigningRequest)current)
                        : StatusErrors.BadRequest("the request is already decided"), run.Cancellation);
                run.FailIfRefused(written.Error);
            }
            await run.IdleAsync(_wake.WaitAsync(LookAgainAfter, run.Cancellation));
        }
    }

    private static bool IsWaiting(CertificateSigningRequest request) =>
        request.Metadata.DeletionTimestamp is null && request.Status.Certificate.IsEmpty
            && (SigningRules.IsServed(request.Spec.SignerName) || request.Spec.SignerName == SigningRules.Servers)
            && Has(request, RequestConditionType.Approved) && !Has(request, RequestConditionType.Failed);

    private static bool Has(CertificateSigningRequest request, string condition) =>
        request.Status.Conditions.Any(one => one.Type == condition);

    /// <summary>Null if this queen has nothing to do now.</summary>
    private Func<CertificateSigningRequest, CertificateSigningRequest>? Decide(CertificateSigningRequest request)
    {
        if (SigningRules.Problem(request) is { } problem) return Failed("SignerValidationFailure", problem);
        if (signer.HoldsKey)
        {
            TimeSpan? life = request.Spec.ExpirationSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : null;
            Outcome<string> signed = signer.SignClient(request.Spec.Request.ToString(), life);
            return signed.TryGet(out string? certificate, out StatusError? error)
                ? current => current with { Status = current.Status with { Certificate = Bytes.FromText(certificate) } }
                : Failed("SigningError", error.Message);
        }
        Time? approved = request.Status.Conditions.First(condition => condition.Type == RequestConditionType.Approved).LastUpdateTime;
        if (!queen.Status.IsLeader || approved is not { } at || time.GetUtcNow() - at.ToDateTimeOffset() < OthersSignWithin) return null;
        return Failed("AuthorityKeyMissing",
            "no running queen has ca.key, the key of the cluster's certificate authority; copy it to the folder pki of a queen, and create the request again");
    }

    private Func<CertificateSigningRequest, CertificateSigningRequest> Failed(string reason, string message)
    {
        Time now = Time.From(time.GetUtcNow());
        var condition = new CertificateSigningRequestCondition
        {
            Type = RequestConditionType.Failed,
            Status = ConditionStatus.True,
            Reason = reason,
            Message = message,
            LastUpdateTime = now,
            LastTransitionTime = now,
        };
        return current => current with { Status = current.Status with { Conditions = [.. current.Status.Conditions, condition] } };
    }
}
