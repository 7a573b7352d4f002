using Hive.Objects;

namespace Hive.Timeline;

/// <summary>One run of a container that has ended.</summary>
public sealed record ContainerRun(string Container, string Id, Time? StartedAt, Time? FinishedAt)
{
    public static ContainerRun? Of(ContainerStatus status, ContainerState state) =>
        state.Terminated is { } end ? new ContainerRun(status.Name, end.ContainerID, end.StartedAt, end.FinishedAt) : null;
}

/// <summary>Finds the containers that have failed between two versions of a pod.</summary>
public static class Crashes
{
    /// <summary>The most lines that are kept of a crash.</summary>
    public const int MostLines = 20;

    /// <summary>Longer lines are cut.</summary>
    public const int LongestLine = 500;

    /// <summary>The end of a log, within the limits.</summary>
    public static string[] LastLines(string log) => log.Length == 0
        ? []
        : [.. log.TrimEnd('\n').Split('\n').TakeLast(MostLines).Select(line => line[..Math.Min(line.Length, LongestLine)].TrimEnd('\r'))];

    public static IEnumerable<ContainerStatus> ContainersOf(Pod pod) =>
        pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses);

    internal static Incident[] Between(ReadOnlyMemory<byte> before, ReadOnlyMemory<byte> after)
    {
        if (!HasFailure(after.Span) || Decode(after) is not { } pod || Decode(before) is not { } earlier) return [];
        // Containers that are stopped end with a signal.
        if (pod.Metadata.DeletionTimestamp is not null || pod.Status.Phase == "Succeeded") return [];
        HashSet<ContainerRun> known = [.. EndsOf(earlier).Select(ended => ended.Run)];
        return [.. EndsOf(pod).Where(ended => IsCrash(ended.End) && known.Add(ended.Run)).Select(ended =>
            new Incident(RecordType.Crashed, Describe(ended.Run, ended.End)) { Lines = LastLines(ended.End.Message), Run = ended.Run })];
    }

    /// <summary>A lost container counts, because its record keeps the last lines before a power cut.</summary>
    private static bool IsCrash(ContainerStateTerminated end) =>
        end.ExitCode != 0 && end.Reason is not (NodeShutdown.ExitReason or Fencing.ExitReason);

    private static string Describe(ContainerRun run, ContainerStateTerminated end) =>
        $"container {run.Container} ended with exit code {end.ExitCode}{(end.Reason is "" or "Error" ? "" : $" ({end.Reason})")}";

    private static IEnumerable<(ContainerRun Run, ContainerStateTerminated End)> EndsOf(Pod pod) =>
        from status in ContainersOf(pod)
        from state in new[] { status.LastState, status.State }
        where state.Terminated is not null
        select (ContainerRun.Of(status, state)!, state.Terminated!);

    /// <summary>Spares the decoding of pods without an exit code other than 0.</summary>
    private static bool HasFailure(ReadOnlySpan<byte> json)
    {
        ReadOnlySpan<byte> field = "\"exitCode\":"u8;
        while (json.IndexOf(field) is >= 0 and var at)
        {
            json = json[(at + field.Length)..];
            if (json is not [(byte)'0', ..]) return true;
        }
        return false;
    }

    private static Pod? Decode(ReadOnlyMemory<byte> value) =>
        KindOf<Pod>.Definition.ReadStored(value) is { Ok: true } read ? (Pod)read.Value : null;
}
