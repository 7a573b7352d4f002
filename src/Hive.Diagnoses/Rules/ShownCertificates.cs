namespace Hive.Diagnoses;

/// <summary>Relates what the drones' handshakes show to the Secrets that an Ingress names.</summary>
internal static class ShownCertificates
{
    private const string CertManager = "cert-manager.io";

    /// <summary>True if the Secret is missing, and its hosts get a valid certificate from another one.</summary>
    public static bool IsBorrowed(NamespaceView space, Ingress ingress, string secret)
    {
        FlawKind[] seen = [.. space.Cluster.Sights.Of(ingress).Where(flaw => flaw.Source == secret).Select(flaw => flaw.Kind)];
        return seen.Contains(FlawKind.CertificateBorrowed) && !seen.Contains(FlawKind.CertificateNotShown);
    }

    /// <summary>True if another rule names the cause of a wrong certificate, or the report is older than a change.</summary>
    public static bool IsExplained(NamespaceView space, Ingress ingress, IngressFlaw flaw)
    {
        if (!ingress.Spec.Tls.Any(tls => tls.SecretName == flaw.Source)) return true;
        if (flaw.Source.Length == 0) return false;
        if (space.Lacks<Secret>(flaw.Source) || AwaitsIssuer(space, ingress)) return true;
        if (space.Find<Secret>(flaw.Source) is not { } secret) return false;
        return flaw.Content is { Length: > 0 }
            ? flaw.Content != IngressCertificate.ContentOf(secret)
            : space.Cluster.Age(secret.Metadata.CreationTimestamp) < DiagnosisLimits.Grace;
    }

    /// <summary>True while cert-manager may still be issuing the first certificate.</summary>
    public static bool AwaitsIssuer(NamespaceView space, Ingress ingress) => IssuerAnnotationOf(ingress) is not null
        && (HasCertManager(space) || space.Cluster.IsPlan)
        && space.Cluster.Age(ingress.Metadata.CreationTimestamp) < DiagnosisLimits.LongGrace;

    /// <summary>Adds what else is known to the trouble of a missing Secret.</summary>
    public static Trouble Refine(NamespaceView space, Ingress ingress, Trouble missing)
    {
        Finding finding = missing.Finding;
        if (IssuerAnnotationOf(ingress) is { } annotation && !HasCertManager(space))
        {
            finding = finding with
            {
                Cause = $"{finding.Cause}; the annotation {annotation} leaves it to cert-manager, which is not installed",
                Remedy = space.Cluster.OrdersCertificates
                    ? "Remove the annotations of cert-manager. Hive then orders the certificate."
                    : "Install cert-manager. Or remove its annotations, and run `hive config set acmeAcceptTerms true`.",
            };
        }
        missing = missing with { Finding = finding };
        return IsBorrowed(space, ingress, finding.Key) ? AsBorrowed(missing) : missing;
    }

    public static Trouble AsBorrowed(Trouble trouble) =>
        trouble.Weighing(Severity.Warning) with { Summary = "is served with the certificate of another Secret" };

    public static string RemedyFor(IngressFlaw flaw) => flaw.Source.Length == 0
        ? "Give its tls entry a secretName. With the setting acmeAcceptTerms, Hive orders a certificate into that Secret."
        : $"Check Secret {flaw.Source}, and older Ingresses with this host. If they are right, read the drones' logs.";

    private static string? IssuerAnnotationOf(Ingress ingress) =>
        ingress.Metadata.Annotations.Keys.FirstOrDefault(key => key.StartsWith($"{CertManager}/", StringComparison.Ordinal));

    private static bool HasCertManager(NamespaceView space) =>
        space.Cluster.Kinds.TryFindStored($"{CertManager}/v1", "Certificate", out _);
}
