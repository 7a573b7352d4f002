namespace Hive.Compose;

/// <summary>Puts the finished pod into a Deployment, a DaemonSet or a Job.</summary>
internal static class Workloads
{
    /// <summary>An old pod serves this much longer, until every node has stopped sending visitors to it.</summary>
    private const int DrainSeconds = 5;

    private const int UsualJobRetries = 6;

    public static bool IsJob(ServiceScope service) => service.Option("job").IsOn() || Dependencies.IsAwaitedToComplete(service);

    public static void Translate(ServiceScope service, ServicePorts ports)
    {
        var metadata = new ObjectMeta { Annotations = service.Project.Annotations(service["deploy"]?.EntriesOf("labels") ?? []) };
        if (IsJob(service))
        {
            AddJob(service, new Job { Metadata = metadata, Spec = JobOf(service) });
            return;
        }
        ChooseRestarts(service);
        service.PodAnnotations = service.PodAnnotations.With(KeptFiles.Annotation, "true");
        var selector = new LabelSelector { MatchLabels = service.Selector };
        var later = new LaterRules(service);
        metadata = later.Apply(metadata);
        if (service.IsGlobal)
        {
            var spec = new DaemonSetSpec { Selector = selector, Template = later.Apply(TemplateOf(service)) };
            service.Add(service.Name, new DaemonSet { Metadata = metadata, Spec = spec });
            return;
        }
        DeploymentSpec rollout = DeploymentOf(service, ports);
        rollout = rollout with { Selector = selector, Template = later.Apply(rollout.Template) };
        service.Add(service.Name, new Deployment { Metadata = metadata, Spec = rollout });
    }

    /// <summary>The template of a Job cannot change, so each version is another Job.</summary>
    private static void AddJob(ServiceScope service, Job job)
    {
        bool hasRunAsItIs = service.Project.PresentJobs.Contains(service.VersionedName(service.Name, job));
        if (!hasRunAsItIs)
        {
            var later = new LaterRules(service);
            ObjectMeta metadata = later.Apply(job.Metadata);
            if (service.IsOneOff) metadata = metadata with { Annotations = metadata.Annotations.With(OneOff.Annotation, "true") };
            job = new Job { Metadata = metadata, Spec = job.Spec with { Template = later.Apply(job.Spec.Template) } };
        }
        service.AddVersioned(service.Name, job);
    }

    /// <summary>
    /// As under Compose, a program that ends with 0 stays ended. Unlike there, one that fails always starts
    /// again, because many servers have no key <c>restart</c>.
    /// </summary>
    private static void ChooseRestarts(ServiceScope service)
    {
        Element? restart = service["restart"];
        if (restart is not null && RetriesOf(service) is null) return;
        if (service.IsGlobal)
        {
            if (restart is not null) service.Remarks.Warn(restart, "Hive restarts a global service whenever it ends");
            return;
        }
        service.PodAnnotations = service.PodAnnotations.With(RestartOnFailure.Annotation, RestartPolicy.OnFailure);
        if (restart is null or { Text: "on-failure" }) return;
        service.Remarks.Warn(restart, "Hive restarts the service after each failure. To limit that, add x-hive: {job: true}");
    }

    private static JobSpec JobOf(ServiceScope service)
    {
        service.Pod = service.Pod with { RestartPolicy = "Never" };
        return new JobSpec
        {
            Completions = service.Replicas,
            Parallelism = service.Replicas,
            BackoffLimit = service["restart"] is null ? 0 : RetriesOf(service) ?? UsualJobRetries,
            Template = TemplateOf(service),
        };
    }

    /// <summary>Returns null if the file sets no end to the restarts.</summary>
    private static int? RetriesOf(ServiceScope service) => service["restart"] is not { } restart ? null : restart.Text.Split(':') switch
    {
        ["always" or "unless-stopped"] => null,
        ["no"] => 0,
        ["on-failure"] => UsualJobRetries,
        ["on-failure", var count] => restart.NewText(count).AsCount(),
        _ => throw restart.Mistake("must be no, always, on-failure or unless-stopped"),
    };

    private static DeploymentSpec DeploymentOf(ServiceScope service, ServicePorts ports)
    {
        bool stopsFirst = StopsFirst(service, ports);
        if (!stopsFirst) AddDrain(service);
        return new DeploymentSpec
        {
            Replicas = service.Replicas,
            Strategy = new() { Type = stopsFirst ? DeploymentStrategyType.Recreate : DeploymentStrategyType.RollingUpdate },
            Template = TemplateOf(service),
        };
    }

    /// <summary>Compose never runs two versions together. Hive does so only if visitors gain by it, and no files can suffer.</summary>
    private static bool StopsFirst(ServiceScope service, ServicePorts ports)
    {
        Element? order = service["deploy"]?["update_config"]?["order"];
        bool mustBeAlone = service.Pod.HostNetwork || WritesLastingFiles(service);
        bool hasVisitors = ports.Open.Count > 0 || service.Replicas > 1 || IsCheckedBackend(service);
        if (order is null) return mustBeAlone || !hasVisitors;
        if (order.OneOf("start-first", "stop-first") == "stop-first") return true;
        if (mustBeAlone) service.Remarks.Warn(order, "the old pod stops first, because both would use one volume or one node's ports");
        return mustBeAlone;
    }

    /// <summary>True if a health check tells when the service can take the calls of others. A worker must not run twice.</summary>
    private static bool IsCheckedBackend(ServiceScope service)
    {
        bool isCalled = service["expose"] is not null || Dependencies.HasDependent(service);
        return isCalled && service.Container.ReadinessProbe?.Exec is not null;
    }

    private static bool WritesLastingFiles(ServiceScope service)
    {
        IEnumerable<string> lasting = service.Pod.Volumes
            .Where(volume => volume.PersistentVolumeClaim is not null || volume.HostPath is not null)
            .Select(volume => volume.Name);
        return service.Container.VolumeMounts.Any(mount => !mount.ReadOnly && lasting.Contains(mount.Name));
    }

    private static void AddDrain(ServiceScope service)
    {
        Lifecycle lifecycle = service.Container.Lifecycle ?? new();
        if (lifecycle.PreStop is not null) return;
        lifecycle = lifecycle with { PreStop = new() { Sleep = new() { Seconds = DrainSeconds } } };
        service.Container = service.Container with { Lifecycle = lifecycle };
        service.Pod = service.Pod with { TerminationGracePeriodSeconds = service.Pod.TerminationGracePeriodSeconds + DrainSeconds };
    }

    private static PodTemplateSpec TemplateOf(ServiceScope service)
    {
        Element[] labels = [.. service.Source.EntriesOf("labels"), .. service.Source.EntriesOf("annotations")];
        if (labels.FirstOrDefault(label => label.Key.StartsWith("traefik.", StringComparison.Ordinal)) is { } route)
        {
            service.Remarks.Warn(route, "no proxy reads labels here. Use x-hive: {host: NAME}");
        }
        var metadata = new ObjectMeta
        {
            Labels = StringMap.FromPairs(service.Selector.Concat(service.PodLabels)),
            Annotations = StringMap.FromPairs(service.Project.Annotations(labels).Concat(service.PodAnnotations)),
        };
        return new() { Metadata = metadata, Spec = service.Pod with { Containers = [service.Container] } };
    }
}
