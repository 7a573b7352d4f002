namespace Hive.Diagnoses;

/// <summary>Says how an object is for which no rule has found a trouble. That is not always "healthy".</summary>
internal static class Wellbeing
{
    public static (Health Health, string Note) Of(ClusterView cluster, HiveObject subject)
    {
        if (subject.Metadata.DeletionTimestamp is not null) return (Health.Unknown, "It is being deleted.");
        if (subject.Metadata.Annotations.Get(IObjectSource.Undecodable) is { } problem) return (Health.Unknown, Words.Quote(problem));
        NamespaceView space = cluster.In(subject.Namespace);
        return subject switch
        {
            Pod pod when PodStates.IsAwaited(pod) => (Health.Unknown, "It is not ready yet, without a sign of failure."),
            Pod { Status.Phase: PodPhase.Failed } pod => (Health.Unknown, $"It has failed: {PodStates.EndOf(pod)}."),
            Pod pod => (Health.Healthy, PodStatuses.HasEnded(pod) ? "It has finished." : "It is ready."),
            Job job when FailedJobRule.Failure(job) is { } failure => (Health.Unknown, $"It has failed: {Words.Quote(failure.Message)}."),
            Job or CronJob => (Health.Healthy, ""),
            Service service => OfService(space, service),
            Ingress ingress => OfIngress(space, ingress),
            PersistentVolumeClaim { Status.Phase: not "Bound" } => (Health.Unknown, "It is not bound yet, without a sign of failure."),
            CustomObject => ConditionRule.Judge(subject),
            _ when Workload.Of(subject) is { } workload =>
                (workload.Ready >= workload.Wanted ? Health.Healthy : Health.Unknown, $"{workload.Ready} of {workload.Wanted} pods ready."),
            _ => (Health.Healthy, ""),
        };
    }

    private static (Health, string) OfService(NamespaceView space, Service service)
    {
        if (!SelectorRule.HasSelector(service)) return (Health.Unknown, "It has no selector, so Hive does not know what is behind it.");
        if (!space.MayList<Pod>()) return (Health.Unknown, "You may not list its pods.");
        int ready = space.PodsOf(service).Count(PodStatuses.IsReady);
        return (ready > 0 ? Health.Healthy : Health.Unknown, $"{Words.Count(ready, "ready pod")} behind it.");
    }

    private static (Health, string) OfIngress(NamespaceView space, Ingress ingress)
    {
        string[] open = [.. IngressRule.Backends(ingress).Select(backend => backend.Name)
            .Where(name => space.Find<Service>(name) is not { } service || OfService(space, service).Item1 != Health.Healthy)];
        return open.Length == 0 ? (Health.Healthy, "") : (Health.Unknown, $"No ready pod is known behind Service {Words.List(open)}.");
    }
}
