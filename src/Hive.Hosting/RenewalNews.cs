using Hive.Objects.Contracts;

namespace Hive.Hosting;

/// <summary>What the queens have told a drone with its last renewal. The drone polls for what is missing here. Thread-safe.</summary>
internal sealed class RenewalNews(TimeProvider time)
{
    /// <summary>Three times the longest pause between two renewals. A drone without a session polls after this time.</summary>
    public static readonly TimeSpan ValidFor = TimeSpan.FromSeconds(30);

    private Tuple<RenewAnswer, long>? _last;

    public event Action? SettingsChanged;

    /// <inheritdoc cref="RenewAnswer.SettingsRevision"/>
    public long? SettingsRevision => Current?.SettingsRevision;

    /// <inheritdoc cref="RenewAnswer.IsUpgradeWanted"/>
    public bool? IsUpgradeWanted => Current?.IsUpgradeWanted;

    private RenewAnswer? Current => _last is var (answer, heardAt) && time.GetElapsedTime(heardAt) < ValidFor ? answer : null;

    public void Hear(RenewAnswer answer)
    {
        RenewAnswer? before = Interlocked.Exchange(ref _last, Tuple.Create(answer, time.GetTimestamp()))?.Item1;
        if (answer.SettingsRevision != before?.SettingsRevision) SettingsChanged?.Invoke();
    }
}
