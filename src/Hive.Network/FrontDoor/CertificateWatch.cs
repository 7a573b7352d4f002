using System.Collections.Concurrent;
using System.Net;
using Hive.Network.Ingresses;
using Hive.Objects;

namespace Hive.Network.FrontDoor;

/// <summary>A routed host for which an Ingress asks for TLS.</summary>
/// <param name="Secret">Empty if the Ingress names none.</param>
internal sealed record TlsHost(Ingress Ingress, string Host, string Secret);

/// <summary>Makes a handshake with the node's own Ingress for each host, and judges the certificate that it gets.</summary>
internal sealed class CertificateWatch(IPEndPoint listener, IngressCertificates certificates, TimeProvider clock)
{
    /// <summary>Bounds the CPU time of a round. Hosts with a new certificate go first.</summary>
    private const int MostInRound = 32;

    private static readonly TimeSpan RepeatAfter = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<string, Handshake> _last = new(StringComparer.Ordinal);

    public static IEnumerable<TlsHost> HostsOf(Ingress ingress)
    {
        ILookup<string, string> secrets = ingress.Spec.Tls
            .SelectMany(tls => tls.Hosts.DefaultIfEmpty(""), (tls, host) => (host, tls.SecretName))
            .ToLookup(entry => entry.host, entry => entry.SecretName, StringComparer.OrdinalIgnoreCase);
        foreach (string host in ingress.Spec.Rules.Select(rule => rule.Host).Distinct())
        {
            string? secret = IngressHosts.Of(host).SelectMany(name => secrets[name]).FirstOrDefault();
            if (secret is not null) yield return new TlsHost(ingress, host, secret);
        }
    }

    public async Task LookAsync(IEnumerable<TlsHost> hosts, CancellationToken cancellation)
    {
        HashSet<string> names = [.. hosts.Select(one => one.Host)];
        foreach (string gone in _last.Keys.Except(names)) _last.TryRemove(gone, out _);
        long began = clock.GetTimestamp();
        foreach (string host in names.Where(IsDue).OrderBy(name => CurrentOf(name)?.At).Take(MostInRound))
        {
            object chosen = certificates.Find(new HostAt(host));
            DoorAnswer answer = await new DoorCall(listener, IsTls: true, host).SendAsync(ListenerWatch.Patience, cancellation);
            bool hasFailed = answer.Problem is not null && !ClientSockets.OfProcess.IsBusy;
            int failures = hasFailed ? (CurrentOf(host)?.Failures ?? 0) + 1 : 0;
            _last[host] = new Handshake(chosen, answer, failures, clock.GetTimestamp());
            if (clock.GetElapsedTime(began) >= ListenerWatch.Patience) return;
        }
    }

    /// <summary>Returns null if the host gets the valid certificate that it asks for, or was not called yet.</summary>
    public IngressFlaw? Judge(TlsHost asked)
    {
        if (CurrentOf(asked.Host) is not { } last) return null;
        (string space, string secret) = DerivedIngress.SecretOf(asked.Ingress, asked.Secret);
        IngressCertificate? own = certificates.FactsOf(space, secret);
        string host = asked.Host.Length > 0 ? asked.Host : "a rule without a host";
        IngressFlaw Flaw(FlawKind kind, string text) =>
            new(asked.Ingress.Namespace, asked.Ingress.Name, kind, asked.Secret, $"{host} {text}") { Content = own?.Content ?? "" };

        if (last.Answer.Certificate is not { } shown)
        {
            bool isLasting = last.Failures >= ListenerWatch.MostFailures;
            return isLasting ? Flaw(FlawKind.CertificateNotShown, $"gets no TLS handshake ({last.Answer.Problem})") : null;
        }
        if (shown.ProblemFor(asked.Host, clock.GetUtcNow()) is { } problem)
        {
            return Flaw(FlawKind.CertificateNotShown, $"gets a certificate that {problem}");
        }
        bool lacksSecret = own is null && asked.Secret.Length > 0;
        return lacksSecret ? Flaw(FlawKind.CertificateBorrowed, "gets a valid certificate from another Secret") : null;
    }

    private bool IsDue(string host) =>
        CurrentOf(host) is not { Answer.Problem: null } last || clock.GetElapsedTime(last.At) > RepeatAfter;

    /// <summary>Returns null if the host has got another certificate since its last handshake.</summary>
    private Handshake? CurrentOf(string host) =>
        _last.TryGetValue(host, out Handshake? last) && ReferenceEquals(last.Chosen, certificates.Find(new(host))) ? last : null;

    /// <param name="Chosen">The certificate that the proxy had for the host at that time.</param>
    private sealed record Handshake(object Chosen, DoorAnswer Answer, int Failures, long At);
}
