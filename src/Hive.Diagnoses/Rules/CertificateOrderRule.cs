namespace Hive.Diagnoses;

/// <summary>The order of a certificate by ACME fails, waits, or takes long.</summary>
internal static class CertificateOrderRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (Ingress ingress in space.Each<Ingress>().Where(one => IsAsking(space, one)))
        {
            foreach (string secret in space.Budget.Each(ingress.Spec.Tls).Select(tls => tls.SecretName).Distinct())
            {
                if (StatusOf(space, secret) is not { } status || space.Cluster.Now - status.Since < GraceOf(status)) continue;
                string rule = status.Phase == OrderPhase.Failing ? "certificate-order" : "certificate-waits";
                string summary = status.IsServed ? "its certificate is not renewed" : "has no valid certificate";
                yield return new(space.Cluster.NameOf(ingress), summary, new Finding(rule, Words.Quote(status.Cause), status.Remedy)
                {
                    Key = secret,
                    Root = ClusterView.NameOf<Secret>(space.Name, secret),
                    Severity = status.IsServed ? Severity.Warning : Severity.Failure,
                    Would = "wait for its certificate",
                });
            }
        }
    }

    /// <summary>True if Hive is about to create a missing Secret, so that the user should not. A plan orders nothing.</summary>
    public static bool Explains(NamespaceView space, Ingress ingress, IngressTLS tls) =>
        IsAsking(space, ingress) && ((space.Cluster.IsPlan && tls.Hosts.Count > 0) || StatusOf(space, tls.SecretName) is not null);

    /// <summary>True if the flaw ends with an order.</summary>
    public static bool Explains(NamespaceView space, Ingress ingress, IngressFlaw flaw)
    {
        bool isOfCertificate = flaw.Kind is FlawKind.CertificateUnusable or FlawKind.CertificateExpiring or FlawKind.CertificateNotShown;
        if (!isOfCertificate || !IsAsking(space, ingress)) return false;
        if (space.Cluster.IsPlan) return space.Find<Secret>(flaw.Source) is { } secret && AcmeMark.Fits(secret);
        return StatusOf(space, flaw.Source) is { } status && status.IsServed == (flaw.Kind == FlawKind.CertificateExpiring);
    }

    private static bool IsAsking(NamespaceView space, Ingress ingress) => ingress.Spec.Tls.Count > 0 && space.Once("asks ACME",
        ingress.Name, () => HiveIngress.Serves(ingress) && space.Cluster.OrdersCertificates && !AcmeSecrets.IsLeftToOthers(ingress));

    private static OrderStatus? StatusOf(NamespaceView space, string secret) =>
        space.Once("order", secret, () => space.Cluster.OrderOf(space.Name, secret));

    private static TimeSpan GraceOf(OrderStatus status) => status switch
    {
        { Phase: OrderPhase.Failing } => TimeSpan.Zero,
        { Phase: OrderPhase.Waiting } => DiagnosisLimits.ShortGrace,
        { IsServed: true } => DiagnosisLimits.LongGrace,
        _ => DiagnosisLimits.Grace,
    };
}
