using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Hive.Platform.Certificates;

namespace Hive.Api.Authentication;

/// <summary>
/// The drones that this queen refuses because their certificates have expired. Otherwise such a node
/// looks like a dead machine. Thread-safe.
/// </summary>
public sealed class ExpiredNodeCertificates(CertificateTrust trust, TimeProvider time)
{
    /// <summary>A refused drone calls again within seconds. After this time it is off, or has a new certificate.</summary>
    private static readonly TimeSpan RememberFor = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, Refusal> _byNode = new(StringComparer.Ordinal);

    /// <summary>The end of each recently refused certificate, by the name of its node.</summary>
    public IReadOnlyDictionary<string, DateTimeOffset> Ends =>
        _byNode.Where(one => IsRecent(one.Value)).ToDictionary(one => one.Key, one => one.Value.End);

    /// <summary>Notes an expired certificate, if the cluster has issued it to a node.</summary>
    public void Note(X509Certificate2 expired)
    {
        if (CertificateNames.NodeOf(CertificateNames.Of(expired).CommonName) is not { } node) return;
        DateTimeOffset lastValid = expired.NotAfter.AddSeconds(-1);
        if (trust.ProblemAt(lastValid, expired, CertificatePurpose.Client) is not null) return;

        foreach (string outdated in _byNode.Where(one => !IsRecent(one.Value)).Select(one => one.Key)) _byNode.TryRemove(outdated, out _);
        _byNode[node] = new Refusal(expired.NotAfter, time.GetTimestamp());
    }

    private bool IsRecent(Refusal refusal) => time.GetElapsedTime(refusal.RefusedAt) < RememberFor;

    private sealed record Refusal(DateTimeOffset End, long RefusedAt);
}
