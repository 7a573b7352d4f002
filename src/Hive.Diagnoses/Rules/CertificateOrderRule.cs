namespace Hive.Diagnoses;

/// <summary>The order of a certificate by ACME fails, waits, or takes long.</summary>
internal static class CertificateOrderRule
{
    /// <summary>An authority's words may end with a long link.</summary>
    private const int LongestCause = 3400;

    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (Ingress ingress in space.Each<Ingress>().Where(one => IsAsking(space, one)))
        {
            foreach (string secret in space.Budget.Each(ingress.Spec.Tls).Select(tls => tls.SecretName).Distinct())
            {
                if (StatusOf(space, secret) is { } status)
                {
                    if (space.Cluster.Now - status.Since >= GraceOf(status)) yield return Explain(space, ingress, secret, status);
                }
                else if (space.Cluster.OrderWarningOf(space.Name, secret) is { Length: > 0 } warning)
                {
                    yield return OfLimit(space.Cluster.NameOf(ingress), secret, warning);
                }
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
        if (StatusOf(space, flaw.Source) is not { } status) return false;

        // The order's own trouble is either a warning with a deadline or a failure. A flaw of the other kind needs its own alert.
        return flaw.Kind == FlawKind.CertificateExpiring ? status.IsServed : !status.IsServed;
    }

    private static Trouble Explain(NamespaceView space, Ingress ingress, string secret, OrderStatus status)
    {
        ObjectName name = space.Cluster.NameOf(ingress);
        string rule = status.Phase == OrderPhase.Failing ? "certificate-order" : "certificate-waits";
        string summary = status.IsServed ? "its certificate is not renewed" : "has no valid certificate";
        string cause = Words.Quote(status.Cause, LongestCause);
        bool mayRetry = status.Remedy.EndsWith(OrderStatus.MayRetry, StringComparison.Ordinal);
        string remedy = mayRetry ? $"{status.Remedy} To try now: {RetryCommand(name, ingress)}" : status.Remedy;
        var trouble = new Trouble(name, summary, new Finding(rule, cause, remedy)
        {
            Key = secret,
            Root = ClusterView.NameOf<Secret>(space.Name, secret),
            Severity = status.IsServed ? Severity.Warning : Severity.Failure,
            HasDeadline = status.IsServed,
            PublicCause = cause.Split(OrderStatus.NotWritten) is [var own, _, ..] ? $"{own} cannot be written" : null,
            Evidence = status.Phase == OrderPhase.Waiting ? [.. HostHolders.Describe(space, ingress, secret)] : [],
            Would = "wait for its certificate",
        });
        return ShownCertificates.IsBorrowed(space, ingress, secret) ? ShownCertificates.AsBorrowed(trouble) : trouble;
    }

    private static ShellCommand RetryCommand(ObjectName name, Ingress ingress)
    {
        _ = int.TryParse(ingress.Metadata.Annotations.Get(AcmeSecrets.RetryAnnotation), out int last);
        string annotation = $"\"{AcmeSecrets.RetryAnnotation}\":\"{last + 1L}\"";
        return Words.Patch(name, "{\"metadata\":{\"annotations\":{" + annotation + "}}}");
    }

    private static Trouble OfLimit(ObjectName ingress, string secret, string warning)
    {
        const string Remedy = "Keep its namespace and its secretName. For experiments, use a cluster with the staging directory.";
        var finding = new Finding("certificate-limit", Words.Quote(warning), Remedy) { Key = secret, Severity = Severity.Warning };
        return new(ingress, "may soon get no new certificate", finding);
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
