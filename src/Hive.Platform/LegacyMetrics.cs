using System.Globalization;

namespace Hive.Platform;

/// <summary>
/// Translates the metrics of a member before version 0.3.0, which sends no <see cref="MemberReport"/>.
/// The names are those of the released programs, so they never change.
/// </summary>
internal sealed class LegacyMetrics
{
    private readonly Dictionary<string, long?> _values = new(StringComparer.Ordinal);

    public LegacyMetrics(string page)
    {
        foreach (string line in page.Split('\n'))
        {
            if (line.Split(' ') is not [var name, var text]) continue;
            if (long.TryParse(text, CultureInfo.InvariantCulture, out long value)) _values[name] = value;
        }
    }

    public MemberReport ToReport() => new()
    {
        Disk = ReadDisk(),
        CertificateSeconds = Value("hive_certificate_ttl_seconds") ?? Value("kubelet_certificate_manager_server_ttl_seconds"),
        Snapshots = ReadSnapshots(),
        Backups = ReadBackups(),
        Store = ReadStore(),
        Digest = ReadDigest(),
        IsRebuilding = Value("hive_member_rebuilding") > 0,
        IsStalled = Value("hive_member_stalled") > 0,
    };

    private long? Value(string name) => _values.GetValueOrDefault(name);

    private DiskReport? ReadDisk()
    {
        if (Value("hive_disk_capacity_bytes") is not { } capacity) return null;
        if (Value("hive_disk_available_bytes") is not { } available) return null;
        return new DiskReport(capacity, available);
    }

    private SnapshotReport? ReadSnapshots()
    {
        if (Value("hive_snapshot_failed") is not { } failed) return null;
        return new SnapshotReport(Value("hive_snapshot_age_seconds"), failed > 0, Value("hive_snapshot_interval_seconds"));
    }

    private RepositoryReport? ReadBackups()
    {
        if (Value("hive_backup_interval_seconds") is not { } interval) return null;
        long? age = Value("hive_backup_age_seconds");
        long? verifiedAge = Value("hive_backup_verified_age_seconds");
        return new RepositoryReport(interval, age, verifiedAge, IsDamaged: Value("hive_backup_damaged") > 0);
    }

    private QuotaReport? ReadStore()
    {
        long quota = Value("hive_store_quota_bytes") ?? 0;
        return quota > 0 ? new QuotaReport(Value("hive_store_used_bytes") ?? 0, quota) : null;
    }

    private DigestReport? ReadDigest()
    {
        if (Value("hive_state_equal_members") is not { } members) return null;
        // Some releases only count the differences since their start.
        long? differences = Value("hive_state_differing_members") ?? Value("hive_state_differences_total");
        return new DigestReport(Value("hive_state_equal_index") ?? 0, (int)members, Differs: differences > 0);
    }
}
