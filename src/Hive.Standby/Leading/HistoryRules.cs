namespace Hive.Standby;

/// <summary>
/// Compares the copies of a volume with its history. A pod starts on a writable copy only after its
/// mount is in the record, and a copy that went back gets there only with a user's consent.
/// </summary>
/// <remarks>
/// The reports of one round are of different moments. So a primary is compared only with the record,
/// which is older than its report. What other nodes have goes into the record first.
/// </remarks>
internal static class HistoryRules
{
    /// <summary>Returns null if the records stay as they are.</summary>
    public static StandbyRecord[]? Advance(VolumeGroup group)
    {
        if (group.Volumes.Any(volume => volume.Record.IsEnded)) return null;
        bool isSetbackAccepted = group.HasSetback && group.Accepted == group.PrimaryNode.Name;
        if (isSetbackAccepted) return GoOn(group);
        return group.TryEach(volume => NoteWitness(volume) ?? NoteSetback(volume, group))
            ?? group.TryEach(volume => Admit(volume, group));
    }

    /// <summary>Notes news of the volume that no pod waits for. Returns null if the record stays as it is.</summary>
    public static StandbyRecord? Follow(VolumeStanding volume, VolumeGroup group)
    {
        if (!volume.IsAdmitted) return null;
        return NoteRepetition(volume) ?? NoteFork(volume, group) ?? NotePosition(volume, group);
    }

    /// <summary>Makes the primary's mount the present branch. A drone of an earlier release reports none.</summary>
    public static StandbyRecord WithMount(StandbyRecord next, VolumeStanding volume, VolumeGroup group)
    {
        if (FindNewMount(volume) is not { } mount) return next;
        var branch = new VolumeBranch(mount, next.Epoch, next.Primary, volume.PrimaryTip)
        {
            RepeatsFrom = FindRepetitionInSetback(volume),
        };

        // The serial passes those that the queens have given out and forgotten, if they went back too.
        return next with { Branches = volume.History.With(branch), Serial = Math.Max(next.Serial, group.UnixSeconds) };
    }

    /// <summary>Finds the first number that a primary which went back has given out again. Returns null if there is none.</summary>
    private static SnapshotId? FindRepetitionInSetback(VolumeStanding volume)
    {
        if (volume.Record.Setback is null || volume.PrimaryTip is not { } tip) return null;
        return volume.FindFirstRepetition(volume.Record.Primary, tip.Snapshot);
    }

    /// <summary>Returns the primary's mount if the record does not list it yet. Otherwise returns null.</summary>
    private static long? FindNewMount(VolumeStanding volume)
    {
        if (volume.CurrentPrimaryReport?.Mount is not { } mount) return null;
        return volume.History.Lists(mount) ? null : mount;
    }

    /// <summary>Notes a snapshot of the present data that another node has and the primary has not reported.</summary>
    private static StandbyRecord? NoteWitness(VolumeStanding volume)
    {
        StandbyRecord record = volume.Record;
        if (volume.CurrentPrimaryReport is not { IsServing: true, Mount: not null }) return null;
        foreach (string node in record.Nodes.Where(node => node != record.Primary))
        {
            if (FindNewestOfPresentData(volume, node) is not { } place) continue;
            bool isNews = record.Reached is null || record.Reached.Snapshot.Number < place.Snapshot.Number;
            if (isNews && PrimaryLacks(volume, place)) return record with { Reached = place };
        }
        return null;
    }

    /// <summary>Returns a node's newest snapshot if it is of the present epoch and history. Otherwise returns null.</summary>
    private static SnapshotPlace? FindNewestOfPresentData(VolumeStanding volume, string node)
    {
        if (volume.NewestOn(node) is not { } newest) return null;
        if (newest.Epoch != volume.Record.Epoch) return null;

        // Without a label, the snapshot may be of a branch that a user has just given up.
        bool hasLabel = volume.ReportOf(node)!.LabelOf(newest) is not null;
        if (volume.IsAdmitted && !hasLabel) return null;

        SnapshotPlace place = volume.Locate(node, newest);
        return volume.History.IsForked(place) ? null : place;
    }

    private static StandbyRecord? NoteSetback(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (volume.CurrentPrimaryReport is not { Mount: not null } primary) return null;
        bool hasOldFolder = HasOldFolder(volume, group);
        bool hasFiles = primary.IsServing || primary.HasFolder || hasOldFolder;
        if (!hasFiles) return null;

        bool hasOldCopy = primary.IsServing && LacksKnownSnapshot(volume);
        bool wentBack = hasOldCopy || hasOldFolder;
        if (!wentBack) return record.Setback is null ? null : WithoutSetback(record);

        var setback = new StandbySetback(volume.FindLastSharedByPrimary());
        return setback == record.Setback ? null : record.Next() with { Setback = setback };
    }

    /// <summary>
    /// True if the primary has booted with the plain folder from before its image. A folder that
    /// arrives while the drone runs is a loaded backup instead.
    /// </summary>
    private static bool HasOldFolder(VolumeStanding volume, VolumeGroup group)
    {
        bool hadSnapshots = volume.Record.Reached is not null;
        bool isFolderExpected = group.IsBeingReplaced || BecomesLocal(volume.Record);
        return volume.CurrentPrimaryReport!.HadFolderAtStart && hadSnapshots && !isFolderExpected;
    }

    /// <summary>True if the primary lacks a snapshot that the record knows of the present data.</summary>
    private static bool LacksKnownSnapshot(VolumeStanding volume)
    {
        VolumeBranch present = volume.History.Present;
        SnapshotPlace? startOfMount = present.IsMount ? present.Base : null;
        SnapshotPlace?[] known = [volume.Record.Reached, startOfMount];
        return known.OfType<SnapshotPlace>().Any(place => PrimaryLacks(volume, place));
    }

    private static bool PrimaryLacks(VolumeStanding volume, SnapshotPlace wanted)
    {
        if (volume.PrimaryTip is not { } tip) return true;
        bool hasRival = volume.SnapshotsOn(volume.Record.Primary).Any(wanted.Snapshot.IsRivalOf);
        return hasRival || volume.History.Lacks(tip, wanted) || MayLack(volume, tip, wanted);
    }

    /// <summary>
    /// True if the primary's files are of another history, and nothing proves that they have a snapshot's
    /// writes. A higher number is no proof, because each history counts on its own.
    /// </summary>
    private static bool MayLack(VolumeStanding volume, SnapshotPlace tip, SnapshotPlace wanted)
    {
        if (wanted.Snapshot.Epoch != tip.Snapshot.Epoch || !volume.History.IsForked(tip)) return false;
        bool hasSnapshot = volume.SnapshotsOn(volume.Record.Primary).Contains(wanted.Snapshot);
        return !hasSnapshot && !volume.History.Contains(tip, wanted);
    }

    private static StandbyRecord? Admit(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (volume.CurrentPrimaryReport is not { IsServing: true }) return null;
        if (record.Setback is not null || FindNewMount(volume) is null) return null;

        // The first mount of an epoch is admitted with its start.
        if (!record.IsStarted && !BecomesLocal(record)) return null;
        if (AwaitsStandby(volume, group)) return null;

        // The standby's copy counts again when the primary reports how far it is behind.
        StandbyRecord next = record.Next();
        if (HasUncountedLag(volume, group)) next = next with { HasCopy = false, LateSince = null };

        // The pods must not start before a user can see that their files lack writes that another node has.
        if (FindFork(volume, group) is { } fork) next = next with { LastFork = fork };
        return WithMount(next, volume, group);
    }

    /// <summary>
    /// True if the standby may lack writes that are older than the leader has counted. Log time stands
    /// still without a leader, and goes back with the queens.
    /// </summary>
    private static bool HasUncountedLag(VolumeStanding volume, VolumeGroup group)
    {
        if (volume.Watch.Protected?.Snapshot is not { } confirmed) return false;
        if (volume.CurrentPrimaryReport!.Current == confirmed) return false;

        long age = group.UnixSeconds - confirmed.UnixSeconds;
        long counted = group.Now - volume.Watch.CountedFrom;
        return age - counted > StandbyLimits.LateAfterSeconds;
    }

    /// <summary>After a power cut of several machines, the standby may answer some seconds after the primary.</summary>
    private static bool AwaitsStandby(VolumeStanding volume, VolumeGroup group)
    {
        if (volume.Record.Standby is not { } standby) return false;
        bool isSilent = volume.ReportOf(standby) is null;
        bool mayAnswer = !group.NodeOf(standby).IsFenced;
        long waited = group.Now - volume.Watch.HeardAt;
        return isSilent && mayAnswer && waited <= StandbyLimits.WitnessSeconds;
    }

    /// <summary>A user has accepted the copies that went back. Newer snapshots of other nodes become forks.</summary>
    private static StandbyRecord[]? GoOn(VolumeGroup group)
    {
        static bool AwaitsMount(VolumeStanding volume) => volume.Record.Setback is not null && FindNewMount(volume) is null;

        if (group.Volumes.Any(AwaitsMount)) return null;
        if (!FailoverRules.IsLossAccepted(group)) return group.Each(volume => volume.Record.WithoutConsent());
        return group.Each(volume => GoOn(volume, group));
    }

    private static StandbyRecord GoOn(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (record.Setback is null) return WithoutSetback(record);
        if (volume.CurrentPrimaryReport!.HasFolder) return Epochs.FromFolder(record, record.Primary);
        StandbyRecord next = WithoutSetback(record) with { Reached = null, Protected = null, HasCopy = false, LateSince = null };
        return WithMount(next, volume, group);
    }

    private static StandbyRecord WithoutSetback(StandbyRecord record)
    {
        // The move has only stopped the pods.
        StandbyChange? change = record.Change?.Kind == StandbyChangeKind.Move ? null : record.Change;
        return record.Next().WithoutConsent() with { Setback = null, Change = change, Problem = null };
    }

    /// <summary>
    /// Notes that the primary had resumed unnoticed, and has since passed the numbers of a node that was away.
    /// Both copies have writes of their own, so the pods run on, and that node's snapshots become a fork.
    /// </summary>
    private static StandbyRecord? NoteRepetition(VolumeStanding volume)
    {
        StandbyRecord record = volume.Record;
        SnapshotId[] own = volume.SnapshotsOn(record.Primary);
        foreach (string node in record.Nodes.Where(node => node != record.Primary))
        {
            if (FindNewestOfPresentData(volume, node)?.Snapshot is not { } newest || own.Contains(newest)) continue;
            if (own.FirstOrDefault(newest.IsRepeatedBy) is not { } first) continue;
            if (volume.History.WithRepetition(first) is { } branches) return record.Next() with { Branches = branches };
        }
        return null;
    }

    /// <summary>Lets a node keep its stray snapshots as a folder.</summary>
    private static StandbyRecord? NoteFork(VolumeStanding volume, VolumeGroup group) =>
        FindFork(volume, group) is { } fork ? volume.Record.Next() with { LastFork = fork } : null;

    /// <summary>Finds the next fork to name. The record has room for one, so this returns null until the last one is kept.</summary>
    private static StandbyFork? FindFork(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        bool isBeingKept = record.LastFork is { } last && volume.StraysOn(last.Node).Contains(last.Kept);
        if (isBeingKept) return null;
        foreach (string node in record.Nodes.Where(node => volume.CurrentReportOf(node) is not null))
        {
            if (volume.StraysOn(node).LastOrDefault() is not { } stray) continue;
            bool isRepeated = volume.History.WasRepeatedInAbsence(node, stray);
            SnapshotId? backTo = isRepeated ? null : volume.History.FindLastShared(volume.Locate(node, stray));
            bool hasOwnCopy = stray.Epoch != record.Epoch && volume.ReportOf(node)!.OwnEpochs?.Contains(stray.Epoch) == true;
            return new StandbyFork(node, stray, group.UnixSeconds, backTo) { HasOwnCopy = hasOwnCopy };
        }
        return null;
    }

    /// <summary>The record outlasts the leader, which may lose its power together with both nodes.</summary>
    private static StandbyRecord? NotePosition(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        long? age = group.Now - volume.Watch.NotedAt;
        bool isRecent = age <= StandbyLimits.LateAfterSeconds;
        if (isRecent) return null;

        SnapshotPlace? tip = volume.PrimaryTip;
        bool isPresent = tip?.Snapshot.Epoch == record.Epoch && !volume.History.IsForked(tip);
        StandbyRecord next = record with { Reached = isPresent ? tip : record.Reached, Protected = volume.Watch.Protected };
        return next == record ? null : next;
    }

    private static bool BecomesLocal(StandbyRecord record) => record.Change?.Kind == StandbyChangeKind.ToLocal;
}
