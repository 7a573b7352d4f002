using System.Net;

namespace Hive.Diagnoses;

/// <summary>Network policies admit no caller at all to the pods of a Service.</summary>
internal static class CutOffRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        if (space.All<NetworkPolicy>().Count == 0 || !space.MayList<Pod>()) yield break;
        foreach (Service service in space.Each<Service>().Where(one => SelectorRule.HasSelector(one) && one.Spec.Ports.Count > 0))
        {
            Pod[] pods = space.Once("ready versions", service.Spec.Selector,
                () => space.PodsOf(service).Where(PodStatuses.IsReady).DistinctBy(Workload.VersionOf).ToArray());
            if (pods.Length == 0 || pods.Any(pod => IsOpen(space, service, pod))) continue;
            NetworkPolicy[] policies = PolicyText.Selecting(space, pods[0], isIngress: true);
            if (!policies.All(one => space.Cluster.HasLasted(one.Metadata.CreationTimestamp, DiagnosisLimits.ShortGrace))) continue;
            Finding? known = space.Found.About(space.Cluster.NameOf(service))?.Finding;
            if (known is { Rule: "ingress-policy" or "outside-policy" } or { Rule: "target-port", Severity: Severity.Failure }) continue;
            if (IsCalledByOwnNode(space, service)) continue;
            Finding finding = PolicyText.Blocked(space, pods[0], isIngress: true, "admits no pod that exists");
            yield return new Trouble(space.Cluster.NameOf(service), "is cut off from all callers",
                finding with { Would = "be cut off from all callers" });
        }
    }

    /// <summary>No policy stops a pod's own node. The Ingress runs there, and queens call webhooks and API servers through it.</summary>
    private static bool IsCalledByOwnNode(NamespaceView space, Service service) =>
        service.Spec.Ports.Any(port => IngressRule.IsRouted(space, service, port))
        || space.Once("called by queens", "", () => WebhookRule.ServicesIn(space)).Contains(service.Name);

    /// <summary>Policies add up, so the first one that admits a caller decides.</summary>
    private static bool IsOpen(NamespaceView space, Service service, Pod pod)
    {
        NetworkPolicy[] policies = PolicyText.Selecting(space, pod, isIngress: true);
        long steps = Cost.Of(pod);
        return policies.Length == 0 || policies.Select(policy => CheckOf(space, policy, pod)).Any(check =>
            space.Budget.Each(service.Spec.Ports, steps).Any(port =>
                TargetPortRule.NumberIn(pod, port) is not { } number || check.AdmitsAnybody(pod, port.Protocol, number)));
    }

    /// <summary>One caller for each peer is enough to tell whether the peer exists.</summary>
    private static PolicyCheck CheckOf(NamespaceView space, NetworkPolicy policy, Pod target)
    {
        LabelIndex<Pod> all =
            space.Once("callers", "", () => new LabelIndex<Pod>(Callers(space), pod => pod.Metadata.Labels, space.Budget));
        Pod[] callers = space.Once("admitted callers", policy.Name, () => policy.Spec.Ingress.SelectMany(rule => rule.From)
            .Where(peer => peer.PodSelector is not null).SelectMany(peer => all.Matching(peer.PodSelector).Take(1)).ToArray());
        NetworkPolicy opened = space.Once("opened policy", policy.Name, () => WithOpenStrangers(space.Cluster, policy));
        return new PolicyCheck(space.Cluster, [opened], [space.Name], callers.Prepend(target), IPAddress.None);
    }

    /// <summary>One pod for each set of labels. Workloads without pods count, because a CronJob may be the only caller.</summary>
    private static IEnumerable<Pod> Callers(NamespaceView space) => space.All<Pod>().Select(pod => pod.Metadata.Labels)
        .Concat(space.Workloads.Concat(space.All<CronJob>().Select(job => Workload.Of(job)!)).Select(one => one.Template.Metadata.Labels))
        .Distinct().Select((labels, at) =>
            new Pod { Metadata = new ObjectMeta { Namespace = space.Name, Name = $"caller {at}", Labels = labels } });

    /// <summary>Pods of other namespaces are not examined. A peer that may match a namespace counts as one that admits somebody.</summary>
    private static NetworkPolicy WithOpenStrangers(ClusterView cluster, NetworkPolicy policy)
    {
        bool MayMatch(LabelSelector selector) => !cluster.MayList(KindOf<Namespace>.Definition, "")
            || (LabelQuery.TryCompile(selector, out LabelQuery? query)
                && cluster.All<Namespace>().Any(one => query.Matches(one.Metadata.Labels)));

        return policy with
        {
            Spec = policy.Spec with
            {
                Ingress = [.. policy.Spec.Ingress.Select(rule =>
                    rule.From.Any(peer => peer.NamespaceSelector is { } selector && MayMatch(selector)) ? rule with { From = [] } : rule)],
            },
        };
    }
}
