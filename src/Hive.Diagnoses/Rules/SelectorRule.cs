namespace Hive.Diagnoses;

/// <summary>A Service selects no pod.</summary>
internal static class SelectorRule
{
    private const string SelectorPath = ".spec.selector", LabelsPath = ".spec.template.metadata.labels";

    /// <summary>False for a lasting address. Its port is only a placeholder, and a headless Service has the same pods.</summary>
    public static bool HasSelector(Service service) =>
        !service.Spec.Selector.IsEmpty && service.Spec.Type != "ExternalName" && !LastingAddress.HasAllPorts(service);

    public static bool IsEstablished(NamespaceView space, Service service) =>
        space.Cluster.Age(service.Metadata.CreationTimestamp) >= DiagnosisLimits.Habit;

    /// <summary>True if the Service sends only to ready pods, and has none.</summary>
    public static bool IsUnserved(NamespaceView space, Service service) => !service.Spec.PublishNotReadyAddresses
        && space.Once("is unserved", service.Spec.Selector, () => !space.PodsOf(service).Any(PodStatuses.IsReady));

    public static IEnumerable<Trouble> Examine(NamespaceView space) => space.Each<Service>()
        .Where(service => space.Cluster.HasLasted(service.Metadata.CreationTimestamp, DiagnosisLimits.ShortGrace))
        .Select(service => Explain(space, service) is { } finding ? new Trouble(space.Cluster.NameOf(service), "has no endpoints", finding)
            : null)
        .OfType<Trouble>();

    public static Finding? Explain(NamespaceView space, Service service)
    {
        if (!HasSelector(service) || !space.MayList<Pod>() || service.Metadata.DeletionTimestamp is not null) return null;
        if (space.PodsOf(service).FirstOrDefault(pod => pod.Metadata.DeletionTimestamp is null) is { } first)
        {
            // A new pod has no trouble yet, which is no recovery of its Service.
            bool isNew = !space.Cluster.HasLasted(first.Metadata.CreationTimestamp, DiagnosisLimits.StartGrace);
            if (isNew && IsUnserved(space, service)) space.Cluster.Unexamined.Add(space.Name);
            return null;
        }
        StringMap selector = service.Spec.Selector;
        (bool isAwaited, bool hasJobs, Workload? idle) = space.Once("makers", selector, () => MakersOf(space, selector));
        // The pods are on their way, or their workload has a diagnosis of its own.
        if (isAwaited) return null;
        if (idle is not null)
        {
            // A step that has completed needs no callers.
            bool mayHaveCompleted = RestartOnFailure.IsStep(idle.Template) && service.Spec.ClusterIP == "None";
            if (mayHaveCompleted) return null;
            return ScaledToZero(space.Cluster.NameOf(idle.Object), idle.Object is DaemonSet) with { Fades = IsEstablished(space, service) };
        }
        bool isPublished = service.Spec.Type is "NodePort" or "LoadBalancer" || Backends(space).Contains(service.Name);
        // The Service may be meant for the pods of Jobs. Only a change in the timeline tells that it has lost others.
        if (hasJobs && space.Cluster.IsPlan && !isPublished) return null;
        bool getsHint = space.Cluster.Asked is Service asked ? asked.Name == service.Name : space.Found.TryTakeHint();
        string cause = $"its selector {selector} matches no pod", remedy = "Start the pods, or correct the selector.";
        if (getsHint && Similar(space, selector) is { } other)
        {
            cause += $"; {other} would";
            remedy += $" If those pods are meant: {Corrections.SetSelector(service, other)}";
        }
        return new Finding("selector", cause, remedy)
        {
            Would = "lose all its endpoints",
            MayBeIntended = !isPublished,
            NeedsChange = hasJobs,
            Blame = past => past.Newest(Suspects(past, space, service).Where(one => !hasJobs || one?.Entry.Type != EntryType.Created)),
        };
    }

    private static HashSet<string> Backends(NamespaceView space) =>
        space.Once("backends", "", () => space.All<Ingress>().SelectMany(IngressRule.Backends).Select(one => one.Name).ToHashSet());

    private static (bool IsAwaited, bool HasJobs, Workload? Idle) MakersOf(NamespaceView space, StringMap selector)
    {
        Workload[] makers = [.. space.Makers.With(selector)];
        static bool IsJob(Workload workload) => workload.Object is Job or CronJob;
        return (makers.Any(workload => workload.Wanted > 0), makers.Any(IsJob), makers.FirstOrDefault(workload => !IsJob(workload)));
    }

    private static Finding ScaledToZero(ObjectName workload, bool isDaemon) =>
        new("scaled-to-zero", isDaemon ? $"{workload} runs on no node" : $"{workload} is scaled to 0",
            "Give it pods, or delete the Service.")
        {
            Root = workload,
            Severity = Severity.Warning,
            Would = "lose all its endpoints",
            Blame = past =>
                past.Newest(past.Changed(workload, change => change.Path == ".spec.replicas" && Fields.Text(change.After) == "0")),
        };

    /// <summary>A selector that differs in one label and matches pods.</summary>
    private static StringMap? Similar(NamespaceView space, StringMap selector)
    {
        foreach ((string key, string value) in selector.Take(DiagnosisLimits.Hints))
        {
            StringMap rest = selector.Without(key);
            Pod[] pods = [.. space.LivePods.With(rest)];
            IEnumerable<string> values = pods.Select(pod => pod.Metadata.Labels.Get(key)).OfType<string>().Distinct()
                .Where(one => one != value);
            if (Spelling.Nearest(value, space.Budget.Each(values, Cost.OfSpelling(value))) is { } near) return selector.With(key, near);
            if (!rest.IsEmpty && pods.Length > 0 && pods.DistinctBy(pod => OwnerFacts.ControllerOf(pod)?.Uid).Count() == 1) return rest;
        }
        return null;
    }

    private static IEnumerable<Suspect?> Suspects(Inquiry past, NamespaceView space, Service service)
    {
        StringMap selector = service.Spec.Selector, earlier = selector;
        Suspect[] edits = [.. past.Changes(past.Trouble.Subject, change => Fields.Touches(change, SelectorPath))];
        // Go back until the selector matches pods. A change from one wrong selector to another is not the cause.
        Suspect? broke = edits.FirstOrDefault(edit => space.PodsWith(earlier = Fields.Before(earlier, SelectorPath, edit.Fields)).Any());
        yield return broke ?? past.Created(past.Trouble.Subject);
        bool IsNamed(string name) => name == service.Name || selector.Values.Contains(name);

        long selected = edits.FirstOrDefault()?.Entry.Revision ?? 0;
        // The labels of a deleted workload are not known, so its name has to fit.
        foreach (Suspect gone in past.Deleted<Deployment>(space.Name).Concat(past.Deleted<StatefulSet>(space.Name))
            .Concat(past.Deleted<DaemonSet>(space.Name)))
        {
            if (IsNamed(gone.Entry.Subject!.Name) && gone.Entry.Revision > selected) yield return gone;
        }
        // A workload's name counts as a label with an empty key.
        ObjectIndex<(string, string), Workload> related = space.Once("related workloads", "",
            () => new ObjectIndex<(string, string), Workload>(space.Workloads.Where(one => one.Object is not Job),
                one => NamespaceView.Pairs(one.Template.Metadata.Labels).Append(("", one.Object.Name)), space.Budget));
        var traits = selector.Values.Prepend(service.Name).Select(name => ("", name)).Concat(NamespaceView.Pairs(selector));
        foreach (Workload workload in traits.SelectMany(trait => related[trait]).DistinctBy(one => one.Uid).Take(DiagnosisLimits.Names))
        {
            yield return past.Changes(space.Cluster.NameOf(workload.Object), change => Fields.Touches(change, LabelsPath))
                .FirstOrDefault(one => one.Entry.Revision > selected
                    && NamespaceView.Selects(selector, Fields.Before(workload.Template.Metadata.Labels, LabelsPath, one.Fields)));
        }
    }
}
