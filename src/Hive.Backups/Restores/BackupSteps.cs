using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer;
using Hive.Transfer.Operations;

namespace Hive.Backups.Restores;

/// <summary>The steps of one operation that read a backup.</summary>
/// <param name="open">Opens the repository at the first need. This class disposes the result.</param>
internal sealed class BackupSteps(KubernetesClient client, Func<CancellationToken, Task<Restic>> open) : IBackupSteps
{
    private Restic? _restic;
    private ChosenBackup? _backup;

    /// <summary>For a command, which has opened the backup for its preview.</summary>
    public BackupSteps(KubernetesClient client, ChosenBackup opened)
        : this(client, _ => throw new BackupException("the operation names another backup")) => _backup = opened;

    public Task OpenAsync(string backup, CancellationToken cancellation) =>
        WithBackupAsync(backup, new StepReport(), _ => Task.CompletedTask, cancellation);

    public Task ReadAsync(
        Step.FillFolder step, Func<Stream, CancellationToken, Task> load, IReporter reporter, CancellationToken cancellation)
    {
        BackupCopy named = step.Source.Copy ?? throw new OperationRefusal("the operation names no copy");
        Task ReadFromAsync(ChosenBackup backup)
        {
            VolumeCopy copy = backup.Manifest.Find(named.Namespace, named.Claim)
                ?? throw new BackupException($"this backup has no data of {named.Namespace}/{named.Claim}");
            return backup.ReadAsync(copy, step.Claim, load, cancellation);
        }

        return WithBackupAsync(named.Backup, reporter, ReadFromAsync, cancellation);
    }

    public Task RestoreImagesAsync(Step.RestoreImages step, IReporter reporter, CancellationToken cancellation)
    {
        async Task RestoreAsync(ChosenBackup backup)
        {
            var images = new ImageRestore(client, backup, cancellation) { Only = [.. step.Names] };
            await images.RunAsync();
            images.Finish();
        }

        return WithBackupAsync(step.Backup, reporter, RestoreAsync, cancellation);
    }

    public Task LoadClaimsAsync(Step.LoadClaims step, IReporter reporter, CancellationToken cancellation)
    {
        Task LoadAsync(ChosenBackup backup)
        {
            RestoredClaim Restored(PlannedClaim planned)
            {
                PersistentVolumeClaim claim = ObjectText.Read<PersistentVolumeClaim>(planned.Json);
                return new(claim, planned.Entry, Copy: planned.HasCopy ? backup.Manifest.Find(step.SavedNamespace, claim.Name) : null);
            }

            ChosenBackup chosen = backup with { IsNamed = step.IsNamed };
            var volumes = new VolumeRestore(client, chosen, cancellation) { SavedSpace = step.SavedNamespace };
            return volumes.FillAsync([.. step.Claims.Select(Restored)], step.Namespace, _ => null, OperationLimits.Patience);
        }

        return WithBackupAsync(step.Backup, reporter, LoadAsync, cancellation);
    }

    public void Dispose() => _restic?.Dispose();

    private async Task WithBackupAsync(string id, IReporter reporter, Func<ChosenBackup, Task> work, CancellationToken cancellation)
    {
        try
        {
            if (_backup?.Id != id)
            {
                _restic ??= await open(cancellation);

                // The command has shown the warnings about the repository.
                var repository = new BackupRepository(_restic);
                _backup = await ChosenBackup.OpenAsync(repository, id, authorityPem: null, new StepReport(), cancellation);
            }
            await work(_backup with { Reporter = reporter });
        }
        catch (Exception failure) when (failure is BackupException or UsageException or IOException or UnauthorizedAccessException)
        {
            throw new OperationRefusal(failure.Message);
        }
    }
}
