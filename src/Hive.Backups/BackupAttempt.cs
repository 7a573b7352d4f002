using Hive.Objects;

namespace Hive.Backups;

/// <summary>One attempt: store a backup, check the repository, verify the backup if that is due, and delete old ones.</summary>
/// <param name="live">Returns the present order.</param>
/// <param name="tell">Receives the present step.</param>
internal sealed class BackupAttempt(
    Restic restic, BackupLease lease, BackupHistory history, BackupStatus begun, Func<BackupOrder> live, Action<string> tell)
{
    private readonly BackupRepository _repository = new(restic);
    private readonly BackupTime _now = begun.Tried!;

    /// <summary>See <see cref="BackupOrder.IsEnabling"/>.</summary>
    public bool IsEnabling { get; init; }

    /// <summary>See <see cref="BackupOrder.AwaitsFirstRepository"/>.</summary>
    public bool IsFirst { get; init; }

    /// <summary>The record of the repository as far as this queen knows it without restic.</summary>
    public required KnownRepository Place { get; init; }

    /// <summary>What has been reached so far.</summary>
    public BackupStatus Status { get; private set; } = begun;

    /// <summary>What has gone wrong after the backup was stored.</summary>
    public List<string> Problems { get; } = [];

    /// <exception cref="BackupException">A step has failed without which the next ones cannot run.</exception>
    public async Task RunAsync(BackupRun run, CancellationToken cancellation)
    {
        string? oldRestic = await _repository.JudgeResticAsync(cancellation);
        BackupCatalog catalog = await _repository.PrepareAsync(mayCreate: IsEnabling || IsFirst, cancellation);
        BackupPart[] unknown = catalog.After(run.Owner, live().Records.LastBackup);
        KnownRepository known = await RecognizeAsync(catalog, run.Owner, cancellation);
        string[] warnings = [.. new[] { oldRestic, restic.HasChangedPassword ? RepositoryPassword.Changed : null }.OfType<string>()];
        Status = Status with { Opened = _now, Warning = warnings.Length > 0 ? BackupStatus.Summary(warnings) : null };
        await lease.SetAsync(BackupStatus.Key, Status.ToJson(), cancellation);

        await run.RaiseRetentionAsync(catalog, unknown, cancellation);
        (string id, BackupManifest manifest) = await run.RunAsync(catalog, _now, IsDamaged(catalog), cancellation);
        history.Add(id, manifest);
        Status = Status.Stored(id, manifest.Account!);
        Status = Status.WithRemarks(manifest.Remarks ?? []);
        await lease.SetAsync(KnownRepository.Key, (known with { HasBackups = true }).ToJson(), cancellation);
        await lease.SetAsync(LastCopies.Key, LastCopies.Of(id, _now, manifest).ToJson(), cancellation);

        await CheckAsync(catalog, cancellation);
        Verification verification = await VerifyAsync(id, cancellation);
        catalog = await _repository.ListAsync(cancellation);
        if (!catalog.Contains(id)) throw new BackupException($"another program has deleted the backup {id} from the repository");
        Problems.AddRange(manifest.Volumes.Where(copy => !catalog.Contains(copy.Part))
            .Select(copy => $"{copy}: another program has deleted its copy {copy.Part} from the repository"));
        if (Problems.Count + run.Problems.Count == 0) Status = Status with { Good = _now, Id = id };

        bool isScheduled = live().SpanOf(SettingTable.BackupVerifyEvery) > TimeSpan.Zero;
        await ExpireAsync(catalog, run, isScheduled || verification.Failed is not null ? verification.Passed : null, cancellation);
    }

    /// <exception cref="BackupException">The cluster's backups are in another repository.</exception>
    private async Task<KnownRepository> RecognizeAsync(BackupCatalog catalog, string owner, CancellationToken cancellation)
    {
        KnownRepository opened = Place with
        {
            Id = await _repository.IdentifyAsync(cancellation),
            HasBackups = catalog.Of(owner).Length > 0,
            Others = catalog.DescribeOthers(owner),
        };
        // After an upgrade or a restore, the store knows only whether there were backups.
        KnownRepository known = live().Records.Known ?? opened with { HasBackups = Status.Written is not null };
        if (!IsEnabling) opened = known.Meet(opened);
        if (!opened.HasBackups)
        {
            // The ages of backups that are not here would promise too much.
            Status = Status with { Written = null, Good = null, Id = null };
            await lease.SetAsync(Verification.Key, null, cancellation);
        }
        await lease.SetAsync(KnownRepository.Key, opened.ToJson(), cancellation);
        if (IsEnabling) await lease.SetAsync(KnownRepository.PermitKey, null, cancellation);
        return opened;
    }

    private bool IsDamaged(BackupCatalog catalog) => catalog.DamageMarks.Count > 0 || live().Records.Damage is not null;

    /// <summary>Reads the next part of the data, or all of it if a check has failed before. Only a part that has passed counts.</summary>
    private async Task CheckAsync(BackupCatalog catalog, CancellationToken cancellation)
    {
        int? part = IsDamaged(catalog) ? null : Status.NextPart();
        tell(part is null ? "checking all data of the repository" : $"checking the repository, part {part} of {BackupLimits.CheckParts}");
        try
        {
            await _repository.CheckAsync(part, cancellation);
        }
        catch (BackupException failure) when (failure.IsOfData)
        {
            throw await NoteDamageAsync(failure.Message, cancellation);
        }
        if (part is not null)
        {
            Status = Status with { CheckedPart = part.Value };
            return;
        }
        await _repository.ClearDamageAsync(cancellation);
        await lease.SetAsync(RepositoryDamage.Key, null, cancellation);
    }

    /// <summary>Returns the exception that ends the attempt.</summary>
    private async Task<BackupException> NoteDamageAsync(string problem, CancellationToken cancellation)
    {
        await lease.SetAsync(RepositoryDamage.Key, new RepositoryDamage(Status.Repository, problem).ToJson(), cancellation);
        if (await _repository.TryMarkDamageAsync(problem, cancellation) is { } refusal) Problems.Add(refusal);
        return new BackupException($"{RepositoryDamage.Describe(problem)}; {RepositoryDamage.Advice}");
    }

    private async Task<Verification> VerifyAsync(string id, CancellationToken cancellation)
    {
        BackupOrder order = live();
        Verification verification = order.Records.Verification;
        if (!verification.IsDue(order.SpanOf(SettingTable.BackupVerifyEvery), _now)) return verification;
        // A trial that is cancelled or kills the queen must not cause another backup at once.
        await lease.SetAsync(BackupStatus.Key, Status.ToJson(), cancellation);
        TrialReport report = await ScheduledTrial.RunAsync(
            restic, id, order.Settings.Get(SettingTable.BackupVerifyFolder), tell, cancellation);
        verification = verification.After(id, _now, report.Problems());
        await lease.SetAsync(Verification.Key, verification.ToJson(), cancellation);
        if (report.Damage is { } damage) throw await NoteDamageAsync(damage, cancellation);
        if (verification.Problem is { } problem) Problems.Add(problem);
        return verification;
    }

    private async Task ExpireAsync(BackupCatalog catalog, BackupRun run, string? pinned, CancellationToken cancellation)
    {
        List<BackupFacts> backups = await history.ReadAsync(_repository, catalog, run.Owner, pinned, cancellation);
        GoneClaims gone = run.FindGoneClaims(live().Records.Gone, backups, _now);
        await lease.SetAsync(GoneClaims.Key, gone.ToJson(), cancellation);
        NoteEmptied(backups, gone);

        backups = gone.Pin(backups);
        bool isDamaged = IsDamaged(catalog);
        ClusterSettings settings = live().Settings;
        string[] expired = BackupExpiry.Expired(backups, settings.Get(SettingTable.BackupsKept), isDamaged, KeptPeriods.Of(settings));
        Invariant.Check(!expired.Contains(backups[^1].Id) && !gone.HeldBackups().Overlaps(expired));
        if (isDamaged || catalog.UnneededWithout(run.Owner, expired).Length == 0) return;

        // The owner may have kept a backup while the manifests were read.
        tell("deleting old backups");
        BackupCatalog latest = await _repository.ListAsync(cancellation);
        expired = [.. expired.Except(latest.Backups.Where(latest.IsKept).Select(backup => backup.Id))];
        if (catalog.UnneededWithout(run.Owner, expired) is not { Length: > 0 } parts) return;
        await _repository.ForgetAsync(parts, cancellation);
        Status = Status.WithDeleted(backups.FindAll(backup => expired.Contains(backup.Id)));
    }

    /// <summary>Leaves out a claim that is empty because it was replaced. That one has its own warning.</summary>
    private void NoteEmptied(List<BackupFacts> backups, GoneClaims gone)
    {
        string[] emptied =
        [
            .. from last in BackupExpiry.LastWithData(backups)
               where !gone.HeldIn(last.Id).Any(claim => claim.Uid is not null && claim.Uid == last.Copy.Uid)
               select $"{last.Copy.Namespace}/{last.Copy.Claim} had {last.Copy.Bytes >> 10} KiB in the backup {last.Id}",
        ];
        Status = Status with { Emptied = emptied.Length > 0 ? BackupStatus.Summary(emptied) : null };
    }
}
