using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Transfer.Volumes;
using Microsoft.Extensions.Logging;

namespace Hive.Backups;

/// <summary>
/// Makes the backups to the repository when they are due. Any queen may, because a folder is often on only one machine.
/// A queen that is less fit waits longer before it takes the work, and then reports what it lacks.
/// </summary>
/// <param name="credentials">The queen's own, for its API server.</param>
internal sealed class BackupKeeper(ClusterFile cluster, QueenEntry self, StorageCodec codec, ClientCredentials credentials, ILogger log)
    : IMetricsSource
{
    public const string AgeMetric = "hive_backup_age_seconds", IntervalMetric = "hive_backup_interval_seconds";
    public const string VerifiedMetric = "hive_backup_verified_age_seconds", DamagedMetric = "hive_backup_damaged";

    private const int LooksForEachLack = 3;

    private readonly BackupHistory _history = new();
    private uint _restores;
    private volatile IQueen? _queen;
    private volatile RepositoryWatch? _watch;
    private volatile string _step = "", _retry = "";

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(IQueen queen, LoopRun run)
    {
        _queen = queen;
        for (int looks = 0; ;)
        {
            await run.NextBeatAsync(BackupLimits.LookEvery);
            BackupOrder order = OrderOf(queen);
            if (queen.IsRebuilding || !order.IsDue(BackupTime.Of(queen))) looks = 0;
            else if (queen.Status.Members.Length == 1
                || looks++ >= LooksForEachLack * await CountLacksAsync(order, run.Cancellation))
            {
                looks = 0;
                await TakeAsync(queen, order, run);
            }
        }
    }

    /// <summary>Runs the <see cref="RepositoryWatch"/> until cancelled.</summary>
    public Task WatchAsync(IQueen queen, LoopRun run)
    {
        Task<Restic> Open(RepositoryAddress address, CancellationToken cancellation) =>
            OpenAsync(address, new SavedState(queen.Store.Snapshot(), codec), "look", cancellation);

        _watch = new RepositoryWatch(queen, Open, TimeProvider.System);
        return _watch.RunAsync(run);
    }

    /// <summary>Opens the repository for a restore. The client has the rights of the user, who must be able to read its password.</summary>
    public async Task<Restic> OpenForAsync(IQueen queen, KubernetesClient client, CancellationToken cancellation)
    {
        await new VolumeObjects(client, cancellation).GetAsync<Secret>(RepositoryAccess.SecretNamespace, RepositoryAccess.SecretName);
        RepositoryAddress address = OrderOf(queen).Address;
        if (address.Kind == RepositoryKind.None) throw new BackupException("the cluster has no repository");

        // The next process uses these names again, and so deletes what a killed one has left.
        string folder = $"restore-{Interlocked.Increment(ref _restores)}";
        return await OpenAsync(address, new SavedState(queen.Store.Snapshot(), codec), folder, cancellation);
    }

    public MemberReport AddTo(MemberReport report)
    {
        if (_queen is not { } queen || OrderOf(queen) is not { Address.Kind: not RepositoryKind.None } order) return report;
        BackupRecords records = order.Records;
        var backups = new RepositoryReport(
            (long)order.Interval.TotalSeconds, AgeOf(records.Status.Good), AgeOf(records.Verification.Time), records.Damage is not null);
        return report with { Backups = backups with { Sight = _watch?.Sight } };

        long? AgeOf(BackupTime? time) => time?.AgeAt(BackupTime.Of(queen)) is { } age ? (long)age.TotalSeconds : null;
    }

    public void Write(MetricsText text)
    {
        if (_queen is not { } queen || OrderOf(queen) is not { Address.Kind: not RepositoryKind.None } order) return;
        text.Gauge(IntervalMetric, "Time between two backups to the repository.", (long)order.Interval.TotalSeconds);
        BackupRecords records = order.Records;
        bool hasFailed = (records.Problem ?? records.Damage?.Problem ?? records.Verification.Problem) is not null;
        text.Gauge("hive_backup_failed", "1 if the last attempt, check or verification of a backup had a problem.", hasFailed ? 1 : 0);
        text.Gauge(DamagedMetric, "1 from a failed check until a check of all data has passed.", records.Damage is null ? 0 : 1);
        WriteAge(AgeMetric, "Age of the last backup that was complete and checked.", records.Status.Good);
        WriteAge(VerifiedMetric, "Age of the last backup that has passed its verification.", records.Verification.Time);

        void WriteAge(string name, string help, BackupTime? time)
        {
            if (time?.AgeAt(BackupTime.Of(queen)) is { } age) text.Gauge(name, help, (long)age.TotalSeconds);
        }
    }

    /// <summary>Returns null without a repository.</summary>
    public static BackupHealth? FactsOf(IQueen queen)
    {
        if (OrderOf(queen) is not { Address.Kind: not RepositoryKind.None, Records: var records } order) return null;
        long? AgeOf(BackupTime? time) => (long?)time?.AgeAt(BackupTime.Of(queen))?.TotalSeconds;
        return records.Complete(new((long)order.Interval.TotalSeconds, AgeOf(records.Status.Good), AgeOf(records.Verification.Time)));
    }

    private static BackupOrder OrderOf(IQueen queen) => new(queen.Store.Snapshot());

    /// <summary>A dead mount blocks a thread, and must not block the queen's stop.</summary>
    private static async Task<bool> HoldsAsync(Func<bool> condition, CancellationToken cancellation)
    {
        Task<bool> look = Task.Run(condition, cancellation);
        return await Task.WhenAny(look, Task.Delay(BackupLimits.CleanUp, TimeProvider.System, cancellation)) == look && await look;
    }

    private static Task<bool> ExistsAsync(string path, CancellationToken cancellation) => HoldsAsync(() => Path.Exists(path), cancellation);

    private async Task<int> CountLacksAsync(BackupOrder order, CancellationToken cancellation)
    {
        const int Unfit = 4;
        if (Restic.Find() is null) return Unfit;
        RepositoryAddress address = order.Address;
        int lacks = ClusterCertificates.FolderOf(cluster).HasAuthority ? 0 : 1;
        if (address.Kind != RepositoryKind.Folder) return lacks;
        if (!await ExistsAsync(address.Text, cancellation)) return Unfit;
        if (order.Records.Known is not { } known)
        {
            return await ExistsAsync(Path.Combine(address.Text, "config"), cancellation) ? lacks : lacks + 1;
        }
        bool isKnown = await HoldsAsync(() => RepositoryFolder.List(address.Text, known.Id).Problem is null, cancellation);
        return isKnown ? lacks : lacks + 2;
    }

    private async Task TakeAsync(IQueen queen, BackupOrder order, LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        BackupStatus begun = order.Records.Status.Begin(order.Credentials, order.Request, BackupTime.Of(queen));
        Tell("opening the repository");
        if (await BackupLease.TryTakeAsync(queen, order.Seen, begun, Told(), cancellation) is not { } lease) return;
        using var work = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<BackupStatus> attempt = AttemptAsync(queen, order, lease, begun, work.Token);
        try
        {
            await AccompanyAsync(queen, order, lease, attempt, run);
        }
        finally
        {
            await work.CancelAsync();
            BackupStatus ended = await attempt;
            using var limit = new CancellationTokenSource(
                cancellation.IsCancellationRequested ? BackupLimits.CleanUp : BackupLimits.Silence);
            using CancellationTokenRegistration stop = cancellation.Register(() => limit.CancelAfter(BackupLimits.CleanUp));
            await lease.EndAsync(ended, limit.Token);
        }
    }

    /// <summary>Returns when the attempt has ended, or must end. So correcting the setting or the Secret ends one that hangs.</summary>
    private async Task AccompanyAsync(IQueen queen, BackupOrder order, BackupLease lease, Task attempt, LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        string told = Told();
        while (await run.IdleAsync(Task.WhenAny(attempt, Task.Delay(BackupLimits.LookEvery, cancellation))) != attempt)
        {
            BackupOrder now = OrderOf(queen);
            if (now.Address != order.Address || now.Credentials != order.Credentials || now.IsCancelled("")) return;
            if (!await lease.RenewAsync(cancellation)) return;
            if (Told() != told) await lease.TellAsync(told = Told(), cancellation);
        }
    }

    private void Tell(string step) => (_step, _retry) = (step, "");

    private string Told() => $"{self.Name}: {_step}{_retry}";

    /// <summary>Never fails, so that no repository can stop the queen.</summary>
    private async Task<BackupStatus> AttemptAsync(
        IQueen queen, BackupOrder order, BackupLease lease, BackupStatus begun, CancellationToken cancellation)
    {
        BackupRun? run = null;
        BackupAttempt? attempt = null;
        Exception? bug = null;
        List<string> problems = [];
        try
        {
            SavedState Live() => new(queen.Store.Snapshot(), codec);
            using Restic restic = await OpenAsync(order.Address, Live(), "work", cancellation);
            bool sharesDisk = order.Address.Kind == RepositoryKind.Folder
                && await HoldsAsync(() => RepositoryFolder.SharesDisk(order.Address.Text, cluster, self), cancellation);
            using var client = new KubernetesClient(new QueenPool([new Uri($"https://{self.Api}")], credentials));
            run = new BackupRun(new BackupRepository(restic), new CurrentCluster(cluster, queen).Read().Cluster, client, Live, Tell);
            attempt = new BackupAttempt(restic, lease, _history, begun, () => OrderOf(queen), Tell)
            {
                IsEnabling = order.IsEnabling,
                IsFirst = order.AwaitsFirstRepository,
                Place = new KnownRepository(order.Address.Text, Id: "", self.Name, sharesDisk),
            };
            await attempt.RunAsync(run, cancellation);
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            problems.Add(OrderOf(queen).IsCancelled("") ? BackupStatus.Cancelled : BackupStatus.Interrupted);
        }
        catch (Exception thrown)
        {
            problems.Add(Explain(thrown.Message, order.Address));
            bug = thrown is BackupException or IOException or UnauthorizedAccessException ? null : thrown;
        }
        problems.AddRange([.. run?.Problems ?? [], .. attempt?.Problems ?? []]);
        if (run?.Id is { } id) log.BackupWritten(id, order.Address.Text);
        if (attempt?.Status.Deleted is { } deleted) log.BackupsDeleted(order.Address.Text, deleted);
        foreach (string problem in problems) log.BackupFailed(bug, order.Address.Text, problem);
        return (attempt?.Status ?? begun) with
        {
            Earlier = null,
            Problem = problems.Count == 0 ? null : $"on {self.Name}: {BackupStatus.Summary(problems)}",
        };
    }

    private static string Explain(string problem, RepositoryAddress address) =>
        address.Kind == RepositoryKind.Folder && problem.Contains("read-only file system", StringComparison.Ordinal)
            ? $"{problem}. The service of a queen writes only below {InstalledPaths.BackupFolder}; mount the disk there"
            : problem;

    private async Task<Restic> OpenAsync(RepositoryAddress address, SavedState state, string workFolder, CancellationToken cancellation)
    {
        Secret secret = state.Find<Secret>(RepositoryAccess.SecretNamespace, RepositoryAccess.SecretName) ?? throw new BackupException(
            $"the Secret {RepositoryAccess.SecretNamespace}/{RepositoryAccess.SecretName} is missing; `hive backup enable` writes it");
        var access = new RepositoryAccess(address, RepositoryAccess.EntriesOf(secret));
        if (access.Problem(hasOwnSsh: false) is { } problem) throw new BackupException($"{problem} (`hive backup enable`)");
        // If the folder were created here, a disk that is not mounted would let the backups fill the one below.
        if (address.Kind == RepositoryKind.Folder && !await ExistsAsync(address.Text, cancellation))
        {
            throw new BackupException($"there is no folder {address} on the machine of a queen. Mount its disk, or start its machine. "
                + "For a new repository, create the folder and run `hive backup enable`");
        }
        string snapshots = SnapshotFolder.Of(cluster, self).Path, folder = Path.Combine(snapshots, workFolder);
        PrivateFiles.CreateFolder(snapshots);
        FileTree.Delete(folder);
        PrivateFiles.CreateFolder(folder);
        return new Restic(access, folder) { Retrying = line => _retry = $"; {line}" };
    }
}
