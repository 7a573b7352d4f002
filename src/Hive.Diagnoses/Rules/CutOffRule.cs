using System.Net;

namespace Hive.Diagnoses;

/// <summary>Network policies admit no caller at all to the pods of a Service.</summary>
internal static class CutOffRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        if (space.All<NetworkPolicy>().Count == 0 || !space.MayList<Pod>()) yield break;
        (Service Service, Pod[] Pods)[] targets =
            [.. space.All<Service>().Where(one => SelectorRule.HasSelector(one) && one.Spec.Ports.Count > 0)
            .Select(service => (service, space.PodsOf(service).Where(PodStates.IsReady).DistinctBy(Workload.VersionOf).ToArray()))
            .Where(target => target.Item2.Length > 0)];
        if (targets.Length == 0) yield break;
        NetworkPolicy[] all = [.. space.All<NetworkPolicy>().Select(policy => WithOpenStrangers(space.Cluster, policy))];
        var check = new PolicyCheck(space.Cluster, all, [space.Name],
            targets.SelectMany(target => target.Pods).Concat(Callers(space)), IPAddress.None);
        foreach ((Service service, Pod[] pods) in targets)
        {
            if (pods.Any(pod => service.Spec.Ports.Any(port =>
                TargetPortRule.NumberIn(pod, port) is not { } number || check.AdmitsAnybody(pod, port.Protocol, number))))
            {
                continue;
            }
            NetworkPolicy[] policies = PolicyText.Selecting(space, pods[0], isIngress: true);
            if (!policies.All(one => space.Cluster.HasLasted(one.Metadata.CreationTimestamp, DiagnosisLimits.ShortGrace))) continue;
            Finding finding = PolicyText.Blocked(space, pods[0], isIngress: true, "admits no pod that exists");
            yield return new Trouble(space.Cluster.NameOf(service), "is cut off from all callers",
                finding with { Would = "be cut off from all callers" });
        }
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
