using Hive.Objects;

namespace Hive.Acme;

/// <summary>A Secret that Ingresses name, with all hosts for which they name it.</summary>
public sealed record Wish(string Namespace, string Secret, string NamespaceUid, IReadOnlyList<string> Hosts)
{
    private const int LongestAttempt = 64;

    /// <summary>Changes when a user asks for another attempt with <see cref="AcmeSecrets.RetryAnnotation"/>.</summary>
    public string Attempt { get; init; } = "";

    /// <param name="uidOf">Returns null for a namespace that is missing or ending.</param>
    /// <param name="hasCertManager">Charts set <c>kubernetes.io/tls-acme</c> for any issuer. It means cert-manager if that exists.</param>
    public static IEnumerable<Wish> AllOf(IEnumerable<Ingress> ingresses, Func<string, string?> uidOf, bool hasCertManager)
    {
        bool IsOfOthers(Ingress ingress) => AcmeSecrets.IsLeftToOthers(ingress)
            || (hasCertManager && ingress.Metadata.Annotations.Get("kubernetes.io/tls-acme") == "true");

        static string AttemptOf(ObjectMeta ingress) =>
            string.Concat((ingress.Annotations.Get(AcmeSecrets.RetryAnnotation) ?? "").Take(LongestAttempt));

        foreach (IGrouping<string, Ingress> space in ingresses.Order(IngressFlaws.OldestFirst).GroupBy(ingress => ingress.Namespace))
        {
            if (uidOf(space.Key) is not { } uid) continue;
            HashSet<string> others = [.. space.Where(IsOfOthers).SelectMany(ingress => ingress.Spec.Tls).Select(tls => tls.SecretName)];
            var secrets = space.Where(HiveIngress.Serves).SelectMany(ingress => ingress.Spec.Tls)
                .Where(tls => tls is { SecretName.Length: > 0, Hosts.Count: > 0 }).GroupBy(tls => tls.SecretName)
                .Where(secret => !others.Contains(secret.Key) && !AcmeSecrets.IsReserved(space.Key, secret.Key));
            ILookup<string, string> attempts = space.SelectMany(ingress => ingress.Spec.Tls, (ingress, tls) => (ingress.Metadata, tls))
                .ToLookup(one => one.tls.SecretName, one => AttemptOf(one.Metadata));
            foreach (IGrouping<string, IngressTLS> secret in secrets.Take(Bounds.NamespaceCertificates))
            {
                yield return new(space.Key, secret.Key, uid, [.. secret.SelectMany(tls => tls.Hosts).Select(HostClaims.Normal).Distinct()])
                {
                    Attempt = string.Concat(attempts[secret.Key].Distinct()),
                };
            }
        }
    }
}
