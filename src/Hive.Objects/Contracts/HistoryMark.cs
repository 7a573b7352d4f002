using System.Globalization;
using Hive.Histories;

namespace Hive.Objects.Contracts;

/// <summary>
/// A point in the store's history. A drone shows the newest one that it has seen with each call, and
/// a queen answers with its own. The default value stands for a member of an earlier release.
/// </summary>
/// <param name="Branch">Zero if only the epoch is known.</param>
/// <param name="WrittenAt">The stamp of the revision. Default if it is not known.</param>
public readonly record struct HistoryMark(ClusterEpoch Epoch, ulong Branch = 0, long Revision = 0, WallTime WrittenAt = default)
{
    /// <summary>The header with the mark, in a request and in its answer.</summary>
    public const string Header = "Hive-History";

    /// <summary>An answer has this header if the cluster lacks writes that the drone has seen.</summary>
    public const string ForkHeader = "Hive-History-Fork";

    public bool HasPosition => Branch != 0;

    /// <summary>Reads the form of <see cref="ToString"/>, and ignores later fields. Returns null for any other text.</summary>
    public static HistoryMark? Parse(string? text)
    {
        if (text?.Trim().Split(' ') is not [var first, var second, var third, var fourth, ..]) return null;
        if (!ulong.TryParse(second, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong branch)) return null;
        if (!long.TryParse(third, NumberStyles.None, CultureInfo.InvariantCulture, out long revision)) return null;
        if (ParseTicks(first) is not { } epoch || ParseTicks(fourth) is not { } written) return null;
        return new HistoryMark(new ClusterEpoch(epoch), branch, revision, new WallTime(written));
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Epoch.Value} {Branch:x} {Revision} {WrittenAt.Ticks}");

    private static long? ParseTicks(string text)
    {
        bool isNumber = long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long ticks);
        return isNumber && ticks <= DateTime.MaxValue.Ticks ? ticks : null;
    }
}

/// <summary>Body of <c>POST /hive/v1/drones/NODE/fork</c>. A drone sends it before it follows a cluster that went back.</summary>
/// <param name="Seen">The drone's <see cref="HistoryMark"/>.</param>
/// <param name="Pods">The pods that the drone runs.</param>
public sealed record ForkReport(string? Seen, HeldPod[]? Pods);

public sealed record HeldPod(string? Namespace, string? Name, string? Uid);

/// <param name="Mark">The <see cref="HistoryMark"/> from which the drone goes on.</param>
public sealed record ForkAnswer(string Mark);
