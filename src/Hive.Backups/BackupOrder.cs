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

    /// <summary>True if <c>hive backup enable</c> has named the address, so that a queen may create or adopt a repository there.</summary>
    public bool IsEnabling => HasPermit || IsEnabledByEarlierRelease;

    /// <summary>True until the cluster has opened any repository. A missing one is then no sign of a lost disk.</summary>
    public bool AwaitsFirstRepository
    {
        get
        {
            BackupRecords ofLastAttempt = BackupRecords.Read(repository: null, key => state.Get(key)?.Value.ToArray());
            bool hasHadOne = state.Get(KnownRepository.Key) is not null || ofLastAttempt.Status.Written is not null;
            return !hasHadOne;
        }
    }

    private bool HasPermit =>
        state.Get(KnownRepository.PermitKey) is { } permit && Encoding.UTF8.GetString(permit.Value.Span) == Address.Text;

    /// <summary>That command writes no permit. It asks for a backup, and then sets a new address.</summary>
    private bool IsEnabledByEarlierRelease => Records is { Known: null, Status: { Tried: null, Written: null } }
        && Request > Records.Status.Request && Request < RevisionOf(StoredSettings.Key.ToArray()).Value;

    public TimeSpan SpanOf(Setting<long> seconds) => TimeSpan.FromSeconds(Settings.Get(seconds));

    public bool IsDue(BackupTime now) => Address.Kind != RepositoryKind.None && Records.Step is null
        && Records.Status.IsDue(Credentials, Request, Interval, now, Settings.Get(SettingTable.BackupAt));

    /// <param name="space">Empty for the whole attempt that is running.</param>
    public bool IsCancelled(string space) =>
        RevisionOf(BackupStatus.CancelKey(space)).Value > state.Get(BackupStatus.RunningKey)?.CreateRevision.Value;

    private Revision RevisionOf(byte[] key) => state.Get(key)?.ModRevision ?? Revision.Zero;
}
