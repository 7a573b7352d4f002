using Hive.Admission;

namespace Hive.Diagnoses;

/// <summary>Asks the API server's own rules for limits, pod security and quotas whether a workload could make a pod.</summary>
internal static class PodAdmission
{
    private static readonly IAdmissionRule[] Rules = [new LimitRanges(), new PodSecurity(), new ResourceQuotas()];

    /// <summary>False if the namespace has none of these restrictions, or if the caller may not read them.</summary>
    public static bool Applies(NamespaceView space) => space.MayList<LimitRange>() && space.MayList<ResourceQuota>()
        && (space.All<LimitRange>().Count + space.All<ResourceQuota>().Count > 0
            || space.Object?.Metadata.Labels.ContainsKey("pod-security.kubernetes.io/enforce") == true);

    /// <summary>The refusal of the last pod that a workload wants. Null if it is admitted.</summary>
    /// <param name="countsOthers">The other pods count towards quotas. That costs a look at each of them.</param>
    public static string? Refusal(NamespaceView space, Workload workload, PodSpec spec, bool countsOthers = true)
    {
        if (!Applies(space)) return null;
        space.Budget.Spend(Cost.Examination);
        KindDefinition kind = KindOf<Pod>.Definition;
        var pod = new Pod { Metadata = new ObjectMeta { Name = workload.Object.Name, Namespace = space.Name }, Spec = spec };
        var reader = new Reader(space.Cluster, countsOthers ? Others(space, workload) : []);
        var call = new AdmissionCall(kind, null, kind.WithDefaults(pod), "", ControllerWriter.Shared, reader, "", default);
        return Rules.Select(rule => rule.Admit(call)).FirstOrDefault(refusal => refusal is not null)?.Message;
    }

    private static IEnumerable<Pod> Others(NamespaceView space, Workload workload) => space.Budget.Each(
        space.All<Pod>().Where(pod => space.WorkloadOf(pod)?.Uid != workload.Uid)
            .Concat(space.PodsOf(workload).Where(pod => !PodStatuses.HasEnded(pod)).Take(workload.Wanted - 1))
            .Where(pod => pod.Metadata.DeletionTimestamp is null), Cost.Examination);

    private sealed class Reader(ClusterView cluster, IEnumerable<Pod> pods) : IClusterReader
    {
        public ClusterSettings Settings => ClusterSettings.Defaults;

        public T? Find<T>(string ns, string name) where T : HiveObject => cluster.Find<T>(ns, name);

        public IEnumerable<T> All<T>(string ns = "") where T : HiveObject => cluster.All<T>(ns);

        public IEnumerable<HiveObject> All(KindDefinition kind, string ns) =>
            kind == KindOf<Pod>.Definition ? pods : cluster.Scan(kind, ns);
    }
}
