using System.Globalization;
using Hive.Objects;
using Hive.Simulation.World;

namespace Hive.Simulation.Failovers;

/// <summary>Reads the moments that Hive names, as times of the simulation.</summary>
internal static class StatedMoments
{
    private const string Lead = "written after ";

    public static TimeSpan Of(SnapshotId snapshot) => snapshot.Taken.ToDateTimeOffset() - Timeline.Start;

    /// <summary>Reads the text, as a user does. Returns null if it names no moment.</summary>
    public static TimeSpan? Of(StandbyProblem problem)
    {
        int at = problem.Text.LastIndexOf(Lead, StringComparison.Ordinal);
        if (at < 0) return null;
        string time = problem.Text[(at + Lead.Length)..].Split('.', ',', ' ')[0];
        return DateTimeOffset.Parse(time, CultureInfo.InvariantCulture) - Timeline.Start;
    }
}
