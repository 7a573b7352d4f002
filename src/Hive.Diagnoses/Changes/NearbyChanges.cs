namespace Hive.Diagnoses;

/// <summary>Searches the <see cref="Surroundings"/> of a trouble for its change, when no rule has found one.</summary>
internal sealed class NearbyChanges
{
    /// <summary>Objects that are created within this time belong together.</summary>
    private static readonly TimeSpan OneApply = TimeSpan.FromSeconds(5);

    private readonly Inquiry _past;
    private readonly Trouble _trouble;
    private readonly NamespaceView _space;
    private readonly Surroundings _near;
    private readonly HiveObject? _subject;

    /// <param name="effect">The trouble itself, or the symptom that it explains.</param>
    private NearbyChanges(Inquiry past, Trouble effect)
    {
        (_past, _trouble, _space) = (past, effect, past.Cluster.In(effect.Subject.Namespace));
        _near = new Surroundings(_space, effect);
        _subject = past.Cluster.Find(effect.Subject);
    }

    /// <summary>Keeps a change or a deletion that the rule has found. A creation is a rule's last resort, so a later change wins.</summary>
    public static Blame Complete(Inquiry past, Blame own)
    {
        Trouble? effect = past.Trouble.Finding.IsEffect ? past.Trouble : past.Trouble.Symptom;
        bool isOpen = own.Since is null ? !own.IsFinal : own.Entry?.Type == EntryType.Created;
        if (!isOpen || effect is not { Subject.Namespace.Length: > 0 }) return own;
        Blame found = new NearbyChanges(past, effect).Search();
        bool isKnown = own.Entry is { } made && made.Subject != past.Trouble.Subject;
        bool isBetter = found.Since?.Revision > (own.Since?.Revision ?? 0) || (found.IsFinal && !isKnown);
        if (isKnown && !isBetter) return own;
        return (isBetter ? found : own) with { Evidence = [.. own.Evidence, .. found.Evidence] };
    }

    private Blame Search()
    {
        DateTimeOffset began = _trouble.Finding.Began ?? _past.Cluster.Now;
        DateTimeOffset from = _trouble.Finding.Worked ?? began - DiagnosisLimits.StartGrace;
        Suspect[] all = [.. Entries().Select(SuspectOf).OfType<Suspect>().OrderByDescending(one => one.Entry.Revision)];
        bool IsTimely(Suspect one) => one.Entry.Time >= from && one.Entry.Time <= began + DiagnosisLimits.Skew;
        Suspect[] timely = [.. all.Where(one => IsTimely(one) && !IsCleared(one))];
        if (timely is not [var last, ..]) return Blame.Nobody.With(all.Take(DiagnosisLimits.LastChanges).Select(Line));
        // After a long pause, as between two runs of a CronJob, the order of the changes says nothing.
        bool IsRival(Suspect other) => _trouble.Finding.Worked is not null || last.Entry.Time - other.Entry.Time < DiagnosisLimits.Grace;
        if (_past.WritesOf(last.Entry.Subject!).FirstOrDefault() is { } later && later.Revision > last.Entry.Revision
            && (later.Time > began || later.Type == EntryType.Created))
        {
            IEnumerable<string> others = _past.DescribeUntouched(timely.Where(IsRival));
            return Blame.Open([Line(last), $"{later.Subject} has changed before and since the failure began", .. others]);
        }
        Blame blame = _past.Only(timely.Where(IsRival).DistinctBy(one => one.Entry.Subject));
        if (blame.Entry is not { Type: EntryType.Created, Subject: { } made }) return blame;
        return blame with { Remedy = $"Correct {made}, or delete it: {ShellCommand.Of($"hive delete {Undo.WordsOf(made)}")}" };
    }

    private string Line(Suspect one) => $"nearby, {_past.DescribeAge(one.Entry)}: {ChangeText.Of(one, _past.Trouble.Subject)}";

    /// <summary><see cref="TemplateSearch"/> has judged what failing pods get directly, and knows which pods worked with it.</summary>
    private bool IsCleared(Suspect one)
    {
        if (_trouble is not { Finding: { IsSymptom: false, Worked: null }, Pods: [var pod, ..] }) return false;
        return (one.Entry.Subject == _trouble.Subject && !one.Fields.Any(field => Fields.Has(field, "labels")))
            || References.Of(pod.Spec).Any(used => used.NameIn(_space.Name) == one.Entry.Subject);
    }

    private IEnumerable<TimelineEntry> Entries()
    {
        IEnumerable<TimelineEntry> Last(ObjectName name) =>
            _space.Once("last entries", name, () => _past.WritesOf(name).Take(DiagnosisLimits.LastChanges).ToArray());

        return _near.Names.Take(DiagnosisLimits.Entries).SelectMany(Last)
            .Concat(Recent<Service>().Where(entry => entry.Type == EntryType.Deleted && _near.Hosts.Contains(entry.Subject!.Name)))
            .Concat(Recent<NetworkPolicy>().Where(entry => Versions<NetworkPolicy>(entry).Any(Selects)))
            .Concat(Recent<RoleBinding>().Where(entry => Versions<RoleBinding>(entry).Any(Binds)))
            .Concat(Recent<Role>().Where(entry => IsBound(entry.Subject!.Name)))
            .DistinctBy(entry => (entry.Revision, entry.Subject));
    }

    private TimelineEntry[] Recent<T>() where T : HiveObject => _space.Once("recent entries", KindOf<T>.Definition,
        () => _past.WritesOf<T>(_space.Name).Take(DiagnosisLimits.Neighbours).ToArray());

    private IEnumerable<T> Versions<T>(TimelineEntry entry) where T : HiveObject =>
        new[] { _space.Find<T>(entry.Subject!.Name), _past.Cluster.Before(entry) }.OfType<T>();

    private bool Selects(NetworkPolicy policy) => LabelQuery.TryCompile(policy.Spec.PodSelector, out LabelQuery? query)
        && _near.Templates.Any(template => query.Matches(template.Metadata.Labels));

    private bool IsBound(string role) => _space.All<RoleBinding>().Any(one => one.RoleRef.Name == role && Binds(one));

    private bool Binds(RoleBinding binding) => binding.Subjects.Any(one => one.Kind == "ServiceAccount"
        && _near.Names.Contains(ClusterView.NameOf<ServiceAccount>(one.Namespace.Length > 0 ? one.Namespace : _space.Name, one.Name)));

    /// <summary>Returns null for an entry that takes nothing away, such as a new label or a new ConfigMap.</summary>
    private Suspect? SuspectOf(TimelineEntry entry)
    {
        string resource = entry.Subject!.Resource;
        if (entry.Type == EntryType.Deleted) return new Suspect(entry, []);
        if (entry.Type == EntryType.Created)
        {
            bool isLater = entry.Time - _subject?.Metadata.CreationTimestamp?.ToDateTimeOffset() > OneApply;
            bool isWorkload = resource is "deployments" or "statefulsets" or "daemonsets";
            if (isLater && (isWorkload || resource == "networkpolicies")) return new Suspect(entry, []);

            // A workload that takes the place of another one is no first deployment.
            bool isRenamed = isWorkload && _past.FindChange(entry)?.HasReplaced(entry.Subject) == true;
            return isRenamed ? new Suspect(entry, []) : null;
        }
        bool Matters(FieldChange change) => !Fields.Touches(change, ".metadata")
            || (resource == "ingresses" && Fields.Touches(change, ".metadata.annotations"));
        // A restart only brings an earlier change into effect.
        FieldChange[] fields = [.. entry.Changes.Where(one => Matters(one) && !Fields.Touches(one, ".spec.template.metadata.annotations"))];
        return fields.Length > 0 ? new Suspect(entry, fields) : null;
    }
}
