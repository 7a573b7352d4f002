namespace Hive.Diagnoses;

/// <summary>An admission webhook that must answer has no Service, so the writes that it matches fail.</summary>
internal static class WebhookRule
{
    public static IEnumerable<Trouble> Examine(ClusterView cluster)
    {
        var hooks = cluster.All<ValidatingWebhookConfiguration>()
            .SelectMany(all => all.Webhooks.Select(one => (Owner: (HiveObject)all, one.Name, one.FailurePolicy, one.ClientConfig.Service)))
            .Concat(cluster.All<MutatingWebhookConfiguration>()
                .SelectMany(all =>
                    all.Webhooks.Select(one => (Owner: (HiveObject)all, one.Name, one.FailurePolicy, one.ClientConfig.Service))));
        foreach (var (owner, hook, policy, service) in hooks)
        {
            if (policy == "Ignore" || service is null || !cluster.Lacks<Service>(service.Namespace, service.Name)) continue;
            if (!cluster.HasLasted(owner.Metadata.CreationTimestamp, DiagnosisLimits.ShortGrace)) continue;
            ObjectName root = ClusterView.NameOf<Service>(service.Namespace, service.Name);
            yield return new Trouble(cluster.NameOf(owner), $"webhook {hook} refuses all writes that it matches",
                new Finding("webhook", $"Service {service.Namespace}/{service.Name} does not exist",
                    "Install the webhook's server again, or delete its configuration.")
                {
                    Key = $"{service.Namespace}/{service.Name}",
                    Would = "refuse all writes that it matches",
                    Blame = past => past.Newest(past.Deleted(root), past.Named(past.Trouble.Subject, service.Name, ".service")),
                });
        }
    }
}
