using System.Security.Cryptography.X509Certificates;

namespace Hive.Diagnoses;

/// <summary>
/// Explains the <see cref="IngressFlaws"/> of certificates, passwords and routes. Drones report them,
/// because checking a key is slow, and because the caller may not read all that they depend on.
/// Without reports, as in a plan, and if a report is full, the same judgements run here.
/// </summary>
internal static class IngressFlawRule
{
    /// <summary>The steps that the check of one key costs.</summary>
    private const int KeySteps = 20_000;

    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        Sights sights = space.Cluster.Sights;
        bool isCut = space.All<Ingress>().Count > 0 && sights.MayLackFlaws(space);
        if (isCut && !space.MayList<Secret>()) space.Cluster.Examination.OmitUnreported("further certificates and passwords");
        foreach (Ingress ingress in space.Each<Ingress>().Where(HiveIngress.Serves))
        {
            if (!space.Cluster.HasLasted(ingress.Metadata.CreationTimestamp, DiagnosisLimits.ShortGrace)) continue;
            IEnumerable<IngressFlaw> judged = sights.IsEmpty || isCut
                ? space.Once("flaws", "", () => Judge(space).ToLookup(flaw => flaw.Ingress))[ingress.Name]
                : [];
            IEnumerable<IngressFlaw> flaws = sights.Of(ingress).Where(flaw => !IsMended(space, ingress, flaw)).Concat(judged)
                .Where(flaw => !CertificateOrderRule.Explains(space, ingress, flaw));
            foreach (Trouble trouble in space.Budget.Each(flaws).Select(flaw => Explain(space, flaw)).DistinctBy(one => one.Id))
            {
                yield return trouble;
            }
        }
    }

    /// <summary>A report is some seconds old. Without this check, the repair would be blamed meanwhile.</summary>
    private static bool IsMended(NamespaceView space, Ingress ingress, IngressFlaw flaw)
    {
        IngressOptions options = IngressRule.OptionsOf(space, ingress);
        switch (flaw.Kind)
        {
            case FlawKind.PasswordsMissing:
                return options.Passwords?.Secret != flaw.Source
                    || (FindReadable(space, flaw.Source) is not null && OfPasswords(space, ingress, options.Passwords) is null);
            case FlawKind.CertificateBorrowed:
                return true;
            case FlawKind.CertificateNotShown:
                return ShownCertificates.IsExplained(space, ingress, flaw);
            case FlawKind.CertificateUnusable when FindReadable(space, flaw.Source) is { } secret:
                // Visitors meet the drone, so its verdict on the same objects counts.
                if (flaw.Content == IngressCertificate.ContentOf(secret) && flaw.Generation == ingress.Metadata.Generation) return false;
                IngressCertificate? Find(string _, string name) => name == flaw.Source ? CertificateOf(space, name) : null;
                return IngressFlaws.OfCertificates([ingress], Find, space.Cluster.Now).All(one => one.Kind != flaw.Kind);
            case FlawKind.RouteTaken or FlawKind.RouteRepeated when flaw.Source.Split('/') is [var there, var other] && there == space.Name:
                return space.Find<Ingress>(other) is { } owner
                    && !IngressFlaws.OfRoutes([(ingress, options), (owner, IngressRule.OptionsOf(space, owner))]).Any();
            default:
                return false;
        }
    }

    private static IngressCertificate? CertificateOf(NamespaceView space, string name) =>
        space.Once("certificate", name, () => Read(space, name));

    private static IEnumerable<IngressFlaw> Judge(NamespaceView space)
    {
        HashSet<string> excess = IngressLimits.Excess(space.All<Ingress>());
        (Ingress Ingress, IngressOptions Options)[] served = [.. space.All<Ingress>()
            .Where(one => HiveIngress.Serves(one) && !excess.Contains(one.Name)).Select(one => (one, IngressRule.OptionsOf(space, one)))];
        IngressCertificate? Find(string _, string name) => CertificateOf(space, name);

        var rivals = served.SelectMany(one => space.Cluster.Routes.RivalsOf(one.Ingress)).DistinctBy(one => one.Metadata.Uid)
            .Select(one => (one, IngressRule.OptionsOf(space.Cluster.In(one.Namespace), one)));
        return IngressFlaws.OfRoutes(served.Concat(rivals)).Where(flaw => flaw.Namespace == space.Name)
            .Concat(IngressFlaws.OfCertificates(served.Select(one => one.Ingress), Find, space.Cluster.Now))
            .Concat(served.Select(one => OfPasswords(space, one.Ingress, one.Options.Passwords)).OfType<IngressFlaw>());
    }

    private static IngressFlaw? OfPasswords(NamespaceView space, Ingress ingress, BasicAuth? basic)
    {
        if (basic is null) return null;
        Secret? secret = FindReadable(space, basic.Secret);
        return secret is not null || space.Lacks<Secret>(basic.Secret) ? IngressFlaws.OfPasswords(ingress, basic, secret) : null;
    }

    private static IngressCertificate? Read(NamespaceView space, string name)
    {
        if (FindReadable(space, name) is not { } secret) return null;
        space.Budget.Spend(KeySteps);
        return IngressCertificate.Read(secret, pair =>
        {
            pair.Dispose();
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(IngressCertificate.TextOf(secret, IngressCertificate.CertificateKey));
            foreach (X509Certificate2 link in chain) link.Dispose();
        });
    }

    private static Secret? FindReadable(NamespaceView space, string name) =>
        space.Find<Secret>(name) is { } secret && !secret.Metadata.Annotations.ContainsKey(IObjectSource.Undecodable) ? secret : null;

    private static Trouble Explain(NamespaceView space, IngressFlaw flaw)
    {
        ObjectName name = ClusterView.NameOf<Ingress>(space.Name, flaw.Ingress);
        ObjectName secret = ClusterView.NameOf<Secret>(space.Name, flaw.Source);
        if (flaw.Kind is FlawKind.RouteTaken or FlawKind.RouteRepeated) return Conflict(space, name, flaw);
        if (flaw.Kind == FlawKind.HostShared) return SharedHost(name, flaw);
        string cause = Words.Quote(flaw.Text);
        Suspect? OfSecret(Inquiry past) =>
            past.Deleted(secret) ?? past.Changed(secret, change => Fields.Touches(change, ".data")) ?? past.Created(secret);

        if (flaw.Kind == FlawKind.PasswordsMissing)
        {
            return new(name, "answers 503", new Finding("ingress-passwords", cause, "Create the Secret, or correct its name.")
            {
                Key = flaw.Source,
                Root = secret,
                Would = "answer 503 without its passwords",
                Blame = past => past.Newest(OfSecret(past), past.Named(name, flaw.Source, "auth-secret")),
            });
        }
        if (flaw.Kind == FlawKind.CertificateExpiring)
        {
            return new(name, "needs a new certificate soon", new Finding("ingress-expiry", cause, "Renew the certificate.")
            {
                HasDeadline = true,
                Key = flaw.Source,
                Root = secret,
                Severity = Severity.Warning,
                Would = "need a new certificate soon",
            });
        }
        string remedy = flaw.Kind switch
        {
            FlawKind.CertificateHidden => "Name the host under tls.hosts, and in no older Ingress.",
            FlawKind.CertificateNotShown => ShownCertificates.RemedyFor(flaw),
            _ => "Put a valid certificate and its key there.",
        };
        return new(name, "has no valid certificate", new Finding("ingress-certificate", cause, remedy)
        {
            Key = flaw.Source,
            Root = flaw.Source.Length > 0 ? secret : null,
            Would = "have no valid certificate",
            Blame = past =>
            {
                Suspect? ofSecret = flaw.Source.Length > 0 ? OfSecret(past) : null;
                Suspect?[] suspects = [ofSecret, past.Changed(name, change => Fields.Touches(change, ".spec.tls"))];
                // A change that brought a certificate which was still valid has not made it expire.
                return past.Newest(suspects.Where(one => !(one?.Entry.Time < flaw.ExpiredAt)));
            },
        });
    }

    private static Trouble SharedHost(ObjectName name, IngressFlaw flaw)
    {
        const string Remedy =
            $"If that is meant, name the other namespace in the annotation {Confinement.ShareHosts} of the older Ingress. "
            + "Otherwise remove the newer one.";
        var finding = new Finding("shared-host", Words.Quote(flaw.Text), Remedy) { Severity = Severity.Warning };
        return new(name, "shares a host with another namespace", finding);
    }

    private static Trouble Conflict(NamespaceView space, ObjectName name, IngressFlaw flaw)
    {
        string cause = Words.Quote(flaw.Text);
        string[] parts = flaw.Source.Split('/');
        ObjectName owner = ClusterView.NameOf<Ingress>(parts[0], parts[^1]);
        static bool IsOfRoutes(FieldChange change) => Fields.Touches(change, ".spec") && !Fields.Has(change, "backend", "tls");

        return new(name, "a route gets no calls", new Finding("ingress-conflict", cause, "Remove the route from one of them.")
        {
            Key = $"{flaw.Kind}",
            Severity = flaw.Kind == FlawKind.RouteRepeated ? Severity.Warning : Severity.Failure,
            Would = "have a route that gets no calls",
            Evidence = owner.Namespace != space.Name && space.Cluster.MayRead(owner) ? [$"it is {owner} in {owner.Namespace}"] : [],
            Blame = past => past.Newest(past.Changed(name, IsOfRoutes) ?? past.Created(name), past.Changed(owner, IsOfRoutes)),
        });
    }
}
