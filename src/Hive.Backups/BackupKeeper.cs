using System.Text;
using Hive.Api.Storage;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Platform;
using Hive.Queen;
using Hive.Store;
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

    private const int LooksForEachLack = 3, ToldProblems = 5;

    private volatile IQueen? _queen;
    private volatile string _step = "";

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(IQueen queen, CancellationToken cancellation)
    {
        _queen = queen;
        try
        {
            for (int looks = 0; ;)
            {
                await Task.Delay(BackupLimits.LookEvery, TimeProvider.System, cancellation);
                var order = new Order(queen.Store.Snapshot());
                if (queen.IsRebuilding || !order.IsDue(BackupTime.Of(queen))) looks = 0;
                else if (queen.Status.Members.Length == 1
                    || looks++ >= LooksForEachLack * await CountLacksAsync(order.Address, cancellation))
                {
                    looks = 0;
                    await TakeAsync(queen, order, cancellation);
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The queen is stopping.
        }
    }

    public void Write(MetricsText text)
    {
        if (_queen is not { } queen || new Order(queen.Store.Snapshot()) is not { Address.Kind: not RepositoryKind.None } order) return;
        text.Gauge(IntervalMetric, "Time between two backups to the repository.", (long)order.Interval.TotalSeconds);
        text.Gauge("hive_backup_failed", "1 if the last attempt of a backup had a problem.",
            order is { Status.Problem: not null } && (!order.IsRunning || order.Status.Problem != BackupStatus.Interrupted) ? 1 : 0);
        if (order.Status.Good?.AgeAt(BackupTime.Of(queen)) is not { } age) return;
        text.Gauge(AgeMetric, "Age of the last backup that was complete and checked.", (long)age.TotalSeconds);
    }

    /// <summary>A dead mount blocks a thread, and must not block the queen's stop.</summary>
    private static async Task<bool> ExistsAsync(string path, CancellationToken cancellation)
    {
        Task<bool> look = Task.Run(() => Path.Exists(path), cancellation);
        return await Task.WhenAny(look, Task.Delay(BackupLimits.CleanUp, TimeProvider.System, cancellation)) == look && await look;
    }

    private async Task<int> CountLacksAsync(RepositoryAddress address, CancellationToken cancellation)
    {
        if (Restic.Find() is null) return 3;
        int lacks = ClusterCertificates.FolderOf(cluster).HasAuthority ? 0 : 1;
        if (address.Kind != RepositoryKind.Folder || await ExistsAsync(Path.Combine(address.Text, "config"), cancellation)) return lacks;
        return await ExistsAsync(address.Text, cancellation) ? lacks + 1 : 3;
    }

    private async Task TakeAsync(IQueen queen, Order order, CancellationToken cancellation)
    {
        var now = BackupTime.Of(queen);
        BackupStatus begun = order.Status with
        {
            Credentials = order.Credentials,
            Request = Math.Max(order.Request, order.Status.Request),
            Tried = now,
            // It stays if this queen dies. An earlier problem stays until an attempt has none.
            Problem = order.Status.Problem ?? BackupStatus.Interrupted,
        };
        _step = "opening the repository";
        if (await BackupLease.TryTakeAsync(queen, order.Seen, begun, Told(), cancellation) is not { } lease) return;
        using var work = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<BackupStatus> attempt = AttemptAsync(queen, order, begun, work.Token);
        try
        {
            await AccompanyAsync(queen, order, lease, attempt, cancellation);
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
    private async Task AccompanyAsync(IQueen queen, Order order, BackupLease lease, Task attempt, CancellationToken cancellation)
    {
        string told = Told();
        while (await Task.WhenAny(attempt, Task.Delay(BackupLimits.LookEvery, TimeProvider.System, cancellation)) != attempt)
        {
            cancellation.ThrowIfCancellationRequested();
            var now = new Order(queen.Store.Snapshot());
            if (now.Address != order.Address || now.Credentials != order.Credentials || !await lease.RenewAsync(cancellation)) return;
            if (Told() != told) await lease.TellAsync(told = Told(), cancellation);
        }
    }

    private string Told() => $"{self.Name}: {_step}";

    /// <summary>Never fails, so that no repository can stop the queen.</summary>
    private async Task<BackupStatus> AttemptAsync(IQueen queen, Order order, BackupStatus begun, CancellationToken cancellation)
    {
        BackupRun? run = null;
        Exception? bug = null;
        string? failure = null;
        try
        {
            SavedState Live() => new(queen.Store.Snapshot(), codec);
            using Restic restic = await OpenAsync(order.Address, Live(), cancellation);
            using var client = new KubernetesClient(new QueenPool([new Uri($"https://{self.Api}")], credentials));
            run = new BackupRun(
                new BackupRepository(restic), new CurrentCluster(cluster, queen).Read().Cluster, client, Live, step => _step = step);
            await run.RunAsync(begun.Tried!, order.Settings.Get(SettingTable.BackupsKept), cancellation);
        }
        catch (Exception thrown)
        {
            failure = cancellation.IsCancellationRequested ? BackupStatus.Interrupted : Explain(thrown.Message, order.Address);
            bug = cancellation.IsCancellationRequested || thrown is BackupException or IOException or UnauthorizedAccessException
                ? null
                : thrown;
        }
        string[] problems = [.. new[] { failure }.OfType<string>(), .. run?.Problems ?? []];
        if (run?.Id is { } id) log.BackupWritten(id, order.Address.Text);
        foreach (string problem in problems) log.BackupFailed(bug, order.Address.Text, problem);
        string more = problems.Length > ToldProblems ? $"; its log has {problems.Length - ToldProblems} more problems" : "";
        BackupStatus ended = begun with
        {
            Written = run?.Id is null ? begun.Written : begun.Tried,
            Problem = problems.Length == 0 ? null : $"on {self.Name}: {string.Join("; ", problems.Take(ToldProblems))}{more}",
        };
        return run is { IsGood: true } ? ended with { Good = begun.Tried, Id = run.Id } : ended;
    }

    private static string Explain(string problem, RepositoryAddress address) =>
        address.Kind == RepositoryKind.Folder && problem.Contains("read-only file system", StringComparison.Ordinal)
            ? $"{problem}. The service of a queen writes only below {InstalledPaths.BackupFolder}; mount the disk there"
            : problem;

    private async Task<Restic> OpenAsync(RepositoryAddress address, SavedState state, CancellationToken cancellation)
    {
        Secret secret = state.Find<Secret>(RepositoryAccess.SecretNamespace, RepositoryAccess.SecretName) ?? throw new BackupException(
            $"the Secret {RepositoryAccess.SecretNamespace}/{RepositoryAccess.SecretName} is missing; `hive backup enable` writes it");
        var access = new RepositoryAccess(address, RepositoryAccess.EntriesOf(secret));
        if (access.Problem(hasOwnSsh: false) is { } problem) throw new BackupException($"{problem} (`hive backup enable`)");
        // If the folder were created here, a disk that is not mounted would let the backups fill the one below.
        if (address.Kind == RepositoryKind.Folder && !await ExistsAsync(address.Text, cancellation))
        {
            throw new BackupException($"there is no folder {address} on the machine of a queen; create it, or mount its disk");
        }
        string snapshots = SnapshotFolder.Of(cluster, self).Path, folder = Path.Combine(snapshots, "work");
        PrivateFiles.CreateFolder(snapshots);
        FileTree.Delete(folder);
        PrivateFiles.CreateFolder(folder);
        return new Restic(access, folder);
    }

    /// <summary>What one state of the store says about backups.</summary>
    private sealed class Order(StoreSnapshot state)
    {
        private static readonly byte[] SecretKey = Encoding.UTF8.GetBytes(
            KindOf<Secret>.Definition.StorageKey(RepositoryAccess.SecretNamespace, RepositoryAccess.SecretName));

        public ClusterSettings Settings { get; } = StoredSettings.Read(state);

        public RepositoryAddress Address => Settings.Get(SettingTable.BackupRepository);

        public TimeSpan Interval => TimeSpan.FromSeconds(Settings.Get(SettingTable.BackupEvery));

        public BackupStatus Status =>
            BackupStatus.For(Address.Text, BackupStatus.Read((state.Get(BackupStatus.Key)?.Value ?? default).Span));

        public Revision Seen => RevisionOf(BackupStatus.Key);

        public long Credentials => RevisionOf(SecretKey).Value;

        public long Request => RevisionOf(BackupStatus.RequestKey).Value;

        public bool IsRunning => state.Get(BackupStatus.RunningKey) is not null;

        public bool IsDue(BackupTime now) =>
            Address.Kind != RepositoryKind.None && !IsRunning && Status.IsDue(Credentials, Request, Interval, now);

        private Revision RevisionOf(byte[] key) => state.Get(key)?.ModRevision ?? Revision.Zero;
    }
}
