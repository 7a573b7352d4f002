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
        if (group.HasSetback && group.Accepted == group.PrimaryNode.Name) return GoOn(group);
        return group.TryEach(volume => NoteWitness(volume) ?? NoteSetback(volume, group))
            ?? group.TryEach(volume => Admit(volume, group));
    }

    /// <summary>Notes news of the volume that no pod waits for. Returns null if the record stays as it is.</summary>
    public static StandbyRecord? Follow(VolumeStanding volume, VolumeGroup group)
    {
        if (!volume.IsAdmitted) return null;
        return NoteFork(volume, group) ?? NotePosition(volume, group);
    }

    /// <summary>Makes the primary's mount the present branch. A drone of an earlier release reports none.</summary>
    public static StandbyRecord WithMount(StandbyRecord next, VolumeStanding volume, VolumeGroup group)
    {
        if (volume.CurrentPrimaryReport?.Mount is not { } mount || volume.History.Lists(mount)) return next;
        var branch = new VolumeBranch(mount, next.Epoch, next.Primary, volume.PrimaryTip);

        // The serial passes those that the queens have given out and forgotten, if they went back too.
        return next with { Branches = volume.History.With(branch), Serial = Math.Max(next.Serial, group.UnixSeconds) };
    }

    /// <summary>Notes a snapshot of the present data that another node has and the primary has not reported.</summary>
    private static StandbyRecord? NoteWitness(VolumeStanding volume)
    {
        StandbyRecord record = volume.Record;
        if (volume.CurrentPrimaryReport is not { IsServing: true, Mount: not null }) return null;
        foreach (string node in record.Nodes.Where(node => node != record.Primary))
        {
            if (volume.NewestOn(node) is not { } newest || newest.Epoch != record.Epoch) continue;

            // Without a label, the snapshot may be of a branch that a user has just given up.
            bool isDoubtful = volume.IsAdmitted && volume.ReportOf(node)!.LabelOf(newest) is null;
            SnapshotPlace place = volume.Locate(node, newest);
            if (isDoubtful || volume.History.IsForked(place) || !PrimaryLacks(volume, place)) continue;
            if (record.Reached is null || record.Reached.Snapshot.Number < newest.Number) return record with { Reached = place };
        }
        return null;
    }

    private static StandbyRecord? NoteSetback(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (volume.CurrentPrimaryReport is not { Mount: not null } primary) return null;

        // A folder that arrives while the drone runs is a loaded backup.
        bool hasOldFolder = primary.HadFolderAtStart && record.Reached is not null && !group.IsBeingReplaced && !BecomesLocal(record);
        if (!primary.IsServing && !hasOldFolder) return record.Setback is not null && primary.HasFolder ? WithoutSetback(record) : null;

        SnapshotPlace?[] known = [record.Reached, volume.History.Present is { IsMount: true } present ? present.Base : null];
        bool wentBack = hasOldFolder || known.Any(place => place is not null && PrimaryLacks(volume, place));
        if (!wentBack) return record.Setback is null ? null : WithoutSetback(record);

        var setback = new StandbySetback(volume.FindLastSharedByPrimary());
        return setback == record.Setback ? null : record.Next() with { Setback = setback };
    }

    private static bool PrimaryLacks(VolumeStanding volume, SnapshotPlace wanted)
    {
        if (volume.PrimaryTip is not { } tip) return true;
        bool hasRival = volume.SnapshotsOn(volume.Record.Primary).Any(wanted.Snapshot.IsRivalOf);
        return hasRival || volume.History.Lacks(tip, wanted);
    }

    private static StandbyRecord? Admit(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        if (volume.CurrentPrimaryReport is not { IsServing: true, Mount: { } mount }) return null;
        if (record.Setback is not null || volume.History.Lists(mount)) return null;

        // The first mount of an epoch is admitted with its start.
        if (!record.IsStarted && !BecomesLocal(record)) return null;
        return AwaitsStandby(volume, group) ? null : WithMount(record.Next(), volume, group);
    }

    /// <summary>After a power cut of several machines, the standby may answer some seconds after the primary.</summary>
    private static bool AwaitsStandby(VolumeStanding volume, VolumeGroup group)
    {
        if (volume.Record.Standby is not { } standby || volume.ReportOf(standby) is not null) return false;
        return !group.NodeOf(standby).IsFenced && group.Now - volume.Watch.HeardAt <= StandbyLimits.WitnessSeconds;
    }

    /// <summary>A user has accepted the copies that went back. Newer snapshots of other nodes become forks.</summary>
    private static StandbyRecord[]? GoOn(VolumeGroup group)
    {
        static bool HasNewMount(VolumeStanding volume) =>
            volume.CurrentPrimaryReport?.Mount is { } mount && !volume.History.Lists(mount);

        if (!group.Volumes.All(volume => volume.Record.Setback is null || HasNewMount(volume))) return null;
        if (!FailoverRules.IsLossAccepted(group)) return group.Each(volume => volume.Record.WithoutConsent());
        return group.Each(volume => volume.Record.Setback is null ? WithoutSetback(volume.Record) : GoOn(volume, group));
    }

    private static StandbyRecord GoOn(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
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

    /// <summary>Lets a node keep its stray snapshots as a folder. The record names one at a time.</summary>
    private static StandbyRecord? NoteFork(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        bool isBeingKept = record.LastFork is { } last && volume.StraysOn(last.Node).Contains(last.Kept);
        if (isBeingKept) return null;
        foreach (string node in record.Nodes.Where(node => volume.CurrentReportOf(node) is not null))
        {
            if (volume.StraysOn(node).LastOrDefault() is not { } stray) continue;
            SnapshotId? backTo = volume.History.FindLastShared(volume.Locate(node, stray));
            return record.Next() with { LastFork = new StandbyFork(node, stray, group.UnixSeconds, backTo) };
        }
        return null;
    }

    /// <summary>The record outlasts the leader, which may lose its power together with both nodes.</summary>
    private static StandbyRecord? NotePosition(VolumeStanding volume, VolumeGroup group)
    {
        StandbyRecord record = volume.Record;
        bool isDue = volume.Watch.NotedAt is not { } noted || group.Now - noted > StandbyLimits.LateAfterSeconds;
        if (!isDue) return null;

        SnapshotPlace? tip = volume.PrimaryTip;
        bool isPresent = tip?.Snapshot.Epoch == record.Epoch && !volume.History.IsForked(tip);
        StandbyRecord next = record with { Reached = isPresent ? tip : record.Reached, Protected = volume.Watch.Protected };
        return next == record ? null : next;
    }

    private static bool BecomesLocal(StandbyRecord record) => record.Change?.Kind == StandbyChangeKind.ToLocal;
}
