using System.Text;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Backups;

/// <summary>What one state of the store says about backups.</summary>
internal sealed class BackupOrder(StoreSnapshot state)
{
    private static readonly byte[] SecretKey = Encoding.UTF8.GetBytes(
        KindOf<Secret>.Definition.StorageKey(RepositoryAccess.SecretNamespace, RepositoryAccess.SecretName));

    public ClusterSettings Settings { get; } = StoredSettings.Read(state);

    public RepositoryAddress Address => Settings.Get(SettingTable.BackupRepository);

    public TimeSpan Interval => SpanOf(SettingTable.BackupEvery);

    public BackupRecords Records => field ??= BackupRecords.Read(Address.Text, key => state.Get(key)?.Value.ToArray());

    public Revision Seen => RevisionOf(BackupStatus.Key);

    public long Credentials => RevisionOf(SecretKey).Value;

    public long Request => RevisionOf(BackupStatus.RequestKey).Value;

    public TimeSpan SpanOf(Setting<long> seconds) => TimeSpan.FromSeconds(Settings.Get(seconds));

    public bool IsDue(BackupTime now) =>
        Address.Kind != RepositoryKind.None && Records.Step is null && Records.Status.IsDue(Credentials, Request, Interval, now);

    /// <param name="space">Empty for the whole attempt that is running.</param>
    public bool IsCancelled(string space) =>
        RevisionOf(BackupStatus.CancelKey(space)).Value > state.Get(BackupStatus.RunningKey)?.CreateRevision.Value;

    private Revision RevisionOf(byte[] key) => state.Get(key)?.ModRevision ?? Revision.Zero;
}
