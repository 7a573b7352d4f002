namespace Hive.Histories;

/// <summary>
/// The owner's decision for one history of the store, and against all earlier ones. A recovery and a
/// restore begin an epoch. The default value is the epoch of the founding.
/// </summary>
/// <param name="Value">About the time of the decision, in the unit of <see cref="WallTime"/>.</param>
public readonly record struct ClusterEpoch(long Value) : IComparable<ClusterEpoch>
{
    /// <summary>The time of the decision, for messages. It is too late if the clock of an earlier decision was ahead.</summary>
    public WallTime Began => new(Value);

    /// <summary>
    /// Returns an epoch that is later than this one, whatever the clock says. The clock orders two
    /// decisions that were made without knowledge of each other.
    /// </summary>
    public ClusterEpoch Next(WallTime now)
    {
        if (now.Ticks > Value) return new(now.Ticks);

        // A clock that is behind cannot order two decisions, but its fraction of a second tells them apart.
        long fraction = Math.Abs(now.Ticks % TimeSpan.TicksPerSecond);
        return new(checked(Value + 1 + fraction));
    }

    public int CompareTo(ClusterEpoch other) => Value.CompareTo(other.Value);
    public static bool operator <(ClusterEpoch left, ClusterEpoch right) => left.Value < right.Value;
    public static bool operator >(ClusterEpoch left, ClusterEpoch right) => left.Value > right.Value;
    public static bool operator <=(ClusterEpoch left, ClusterEpoch right) => left.Value <= right.Value;
    public static bool operator >=(ClusterEpoch left, ClusterEpoch right) => left.Value >= right.Value;
}
