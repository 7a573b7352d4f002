using System.Globalization;
using System.Text.Json.Serialization;

namespace Hive.Objects;

/// <summary>Names a snapshot of a volume of the class <c>standby</c>. The name is the same on all nodes.</summary>
/// <param name="Number">Rises within the epoch. Only the snapshots that a node takes together have the same number.</param>
/// <param name="UnixSeconds">By the primary's clock. It never decides which snapshot is newer.</param>
public sealed record SnapshotId(long Epoch, long Number, long UnixSeconds)
{
    [JsonIgnore]
    public (long Epoch, long Number) Order => (Epoch, Number);

    [JsonIgnore]
    public Time Taken => Time.From(DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(UnixSeconds, 0, uint.MaxValue)));

    /// <summary>Returns null if the text is not the name of a snapshot.</summary>
    public static SnapshotId? Parse(string text)
    {
        if (text.Split('-').Select(NumberOf).ToArray() is not [{ } epoch, { } number, { } seconds]) return null;
        var id = new SnapshotId(epoch, number, seconds);
        return id.ToString() == text ? id : null;
    }

    /// <summary>True if the two snapshots of partners were taken together.</summary>
    public bool SharesMomentWith(SnapshotId other) => Number == other.Number && UnixSeconds == other.UnixSeconds;

    /// <summary>True if a primary has given the same number to two snapshots, because it went back.</summary>
    public bool IsRivalOf(SnapshotId other) => Order == other.Order && UnixSeconds != other.UnixSeconds;

    /// <summary>True if the other snapshot is later, and its number is not higher. The primary or its clock went back.</summary>
    public bool IsRepeatedBy(SnapshotId other) => Epoch == other.Epoch && Number >= other.Number && UnixSeconds < other.UnixSeconds;

    public override string ToString() => $"{Epoch}-{Number}-{UnixSeconds}";

    private static long? NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
}
