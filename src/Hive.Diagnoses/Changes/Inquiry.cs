namespace Hive.Diagnoses;

/// <summary>Searches the timeline for the change behind one trouble, within the caller's rights.</summary>
internal sealed class Inquiry(ClusterView cluster, ITimeline timeline, Trouble trouble)
{
    public ClusterView Cluster => cluster;

    public Trouble Trouble => trouble;

    /// <summary>The entries since the object was last created, newest first.</summary>
    public IEnumerable<TimelineEntry> EntriesOf(ObjectName name)
    {
        if (!cluster.MayRead(name)) yield break;
        foreach (TimelineEntry entry in Read(TimelineQuery.Of(name)))
        {
            yield return entry;
            if (entry.Type == EntryType.Created) yield break;
        }
    }

    /// <summary>The creations, changes and deletions under a name, newest first.</summary>
    public IEnumerable<TimelineEntry> WritesOf(ObjectName name) => cluster.MayRead(name) ? Read(TimelineQuery.Of(name)).Where(IsWrite) : [];

    /// <summary>The creations, changes and deletions of a kind, newest first.</summary>
    public IEnumerable<TimelineEntry> WritesOf<T>(string space) where T : HiveObject =>
        Read(new TimelineQuery(space, KindOf<T>.Definition.Group, KindOf<T>.Definition.Plural))
            .Where(entry => IsWrite(entry) && cluster.MayRead(KindOf<T>.Definition, space, entry.Subject!.Name));

    /// <summary>True if an entry's time has not come yet. After a leader's clock was ahead, only revisions order the entries.</summary>
    public bool HasUnknownTime(TimelineEntry entry) => entry.Time > cluster.Now + DiagnosisLimits.Skew;

    /// <summary>Says when an entry was written, such as "20 s ago".</summary>
    public string DescribeAge(TimelineEntry entry) =>
        HasUnknownTime(entry) ? "at an unknown time" : $"{Words.Span(cluster.Now - entry.Time)} ago";

    /// <summary>The newest change of an object that passes a test.</summary>
    public Suspect? Changed(ObjectName name, Func<FieldChange, bool> matters) => Changes(name, matters).FirstOrDefault();

    /// <summary>All changes of an object that pass a test, newest first.</summary>
    public IEnumerable<Suspect> Changes(ObjectName name, Func<FieldChange, bool> matters) => EntriesOf(name)
        .Where(entry => entry.Type == EntryType.Changed)
        .Select((entry, later) => new Suspect(entry, [.. entry.Changes.Where(matters)], later)).Where(one => one.Fields.Count > 0);

    public Suspect? Created(ObjectName name) => Happened(name, EntryType.Created);

    public Suspect? Happened(ObjectName name, EntryType type) =>
        EntriesOf(name).FirstOrDefault(entry => entry.Type == type) is { } found ? new Suspect(found, []) : null;

    /// <summary>The deletion of an object, if it has not been created again.</summary>
    public Suspect? Deleted(ObjectName name) => Happened(name, EntryType.Deleted);

    /// <summary>The objects of a kind that were deleted and are still missing, the newest first.</summary>
    public IEnumerable<Suspect> Deleted<T>(string space) where T : HiveObject =>
        WritesOf<T>(space).Where(entry => entry.Type == EntryType.Deleted && cluster.Lacks<T>(space, entry.Subject!.Name))
        .DistinctBy(entry => entry.Subject).Select(entry => new Suspect(entry, []));

    /// <summary>The change or the creation with which an object began to name another one.</summary>
    /// <param name="field">A part of the path of the field that holds the name.</param>
    public Suspect? Named(ObjectName holder, string name, string field = "") =>
        Changed(holder, change => Fields.Introduces(change, name, field)) ?? Created(holder);

    /// <summary>For a trouble that needs all the suspects together. The newest one has completed it.</summary>
    public Blame Newest(params IEnumerable<Suspect?> suspects)
    {
        if (suspects.OfType<Suspect>().MaxBy(one => one.Entry.Revision) is not { Entry: var entry } last) return Blame.Nobody;
        var since = new Since(entry.Time, entry.User, entry.Revision, ChangeText.Of(last, trouble.Subject));
        return new Blame(since, entry.Undo,
            last.Later > 0 ? [$"{Diagnosis.AlsoUndone} {Words.Count(last.Later, "later change")} of {entry.Subject}"] : [])
        {
            Entry = entry,
        };
    }

    /// <summary>
    /// For a trouble that each suspect could cause alone. Suspects of one command count as one. Of several
    /// commands, none is blamed, and all are named.
    /// </summary>
    public Blame Only(IEnumerable<Suspect?> suspects)
    {
        Suspect[] all = [.. suspects.OfType<Suspect>().OrderByDescending(one => one.Entry.Revision)];
        if (all.Length < 2) return Newest(all);
        Suspect[][] rivals = [.. all.GroupBy(one => WholeChangeOf(one.Entry)?.Number ?? (object)one).Select(same => same.ToArray())];
        if (rivals is [var ofOneCommand])
        {
            Suspect main = ofOneCommand.FirstOrDefault(one => one.Entry.Undo is not null) ?? ofOneCommand[0];
            return Newest(main).With(ofOneCommand.Take(DiagnosisLimits.Names).Select(DescribePart)) with { HasRivals = true };
        }
        return Blame.Open(rivals.Take(DiagnosisLimits.Names).Select(rival => $"one of {rivals.Length} possible causes: {Describe(rival)}"));
    }

    /// <summary>Finds the change of a write. Returns null if the timeline names none.</summary>
    public Change? FindChange(TimelineEntry write)
    {
        if (!IsWrite(write)) return null;
        NamespaceView space = cluster.In(trouble.Subject.Namespace);
        IReadOnlyList<TimelineEntry> writes = space.Once("change", write.Revision, () => timeline.ReadChange(write.Revision, space.Budget));
        space.Budget.Spend(1 + writes.Count);
        return writes.Any(one => one.Revision == write.Revision && one.Subject == write.Subject) ? new Change(writes) : null;
    }

    /// <summary>True if the command of a write has also written objects that the caller may not read.</summary>
    public bool IsPartlyHidden(TimelineEntry write) =>
        FindChange(write) is not null && timeline.HidesPartOfChange(write.Revision, cluster.Budget);

    /// <summary>Lists each suspect that is still the last write of its object, with its undo. It may still be the cause.</summary>
    public IEnumerable<string> DescribeUntouched(IEnumerable<Suspect> suspects) => suspects
        .Where(one => WritesOf(one.Entry.Subject!).FirstOrDefault()?.Revision == one.Entry.Revision)
        .Take(DiagnosisLimits.Names).Select(one => $"still a possible cause: {Describe([one])}");

    public ChangePlan PlanUndo(Change change) => cluster.In(trouble.Subject.Namespace)
        .Once("undo", (change.Number, change.Writes[0].Subject, change.Writes.Count), () => ChangeUndo.Plan(cluster, timeline, change));

    /// <summary>The change of a write, if it has several objects and can be taken back. Otherwise null.</summary>
    private Change? WholeChangeOf(TimelineEntry entry) => FindChange(entry) is { Size: > 1, HasUndo: true } change ? change : null;

    private string DescribePart(Suspect suspect) => $"in that change: {ChangeText.Of(suspect, trouble.Subject)}";

    private string Describe(Suspect[] rival)
    {
        (TimelineEntry entry, string text) = (rival[0].Entry, ChangeText.Of(rival[0], trouble.Subject));
        if (WholeChangeOf(entry) is { } change) return $"{ChangeText.Of(change, entry, text)} ({Change.CommandFor(change.Number)})";
        return entry.Undo is { } undo ? $"{text} ({undo.Command})" : text;
    }

    private static bool IsWrite(TimelineEntry entry) =>
        entry is { Type: EntryType.Created or EntryType.Changed or EntryType.Deleted, Subject: not null };

    private IEnumerable<TimelineEntry> Read(TimelineQuery query)
    {
        cluster.Budget.Spend(Cost.Examination);
        foreach (TimelineEntry entry in timeline.Read(query with { Budget = cluster.Budget }).Take(DiagnosisLimits.Entries))
        {
            cluster.Budget.Spend(1 + entry.Changes.Count);
            yield return entry;
        }
    }
}
