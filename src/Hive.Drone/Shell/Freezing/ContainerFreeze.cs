using System.Diagnostics;
using Hive.Images.Volumes.Snapshots;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Pauses the containers that write to some volumes, by the kernel's freezer.</summary>
/// <param name="writers">Returns the ids of those that run now.</param>
/// <param name="records">See <see cref="ThawGuard.Start"/>.</param>
internal sealed class ContainerFreeze(Func<string[]> writers, TimeSpan limit, ContainerPauses pauses, string records) : IVolumeWriters
{
    private const string Consent = $"accept such copies with the claim's annotation {CopyPause.Annotation}=0s";

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(1);

    private string TooLong => $"a pause of {limit.TotalSeconds:0} s was too short. "
        + $"Allow more with the claim's annotation {CopyPause.Annotation}, such as {CopyPause.Annotation}=1m";

    public PauseResult Pause(Action<CancellationToken> work, CancellationToken cancellation)
    {
        if (limit == TimeSpan.Zero) return Refusal($"the claim's annotation {CopyPause.Annotation} allows no pause");
        string[] ids = writers();
        if (ids.Length == 0) return Refusal($"a program outside the claim's pods writes to it. Stop that, or {Consent}");
        return pauses.Run(ids, () => PauseAlone(ids, work, cancellation), cancellation);
    }

    private static PauseResult Refusal(string problem) => new(TimeSpan.Zero, problem);

    private static void Freeze(FreezerGroup[] groups, CancellationToken deadline)
    {
        // A process stops only after its present call to the disk. With cgroup v1, the order may need repeating.
        while (!groups.All(group => group.IsFrozen))
        {
            deadline.ThrowIfCancellationRequested();
            foreach (FreezerGroup group in groups) group.Freeze();
            deadline.WaitHandle.WaitOne(LookEvery);
        }
    }

    private PauseResult PauseAlone(string[] ids, Action<CancellationToken> work, CancellationToken cancellation)
    {
        Dictionary<string, FreezerGroup> found = FreezerGroup.Find(ids);
        if (found.Count < ids.Length)
        {
            return Refusal($"a container has no cgroup that can be frozen. Run the drone as root and restart the pod, or {Consent}");
        }

        // A container that an administrator has paused stays so.
        FreezerGroup[] groups = [.. found.Values.Where(group => !group.IsFrozen)];
        try
        {
            using var guard = ThawGuard.Start(groups, limit, records);
            long start = Stopwatch.GetTimestamp();
            string? problem = RunFrozen(groups, work, cancellation);
            return new PauseResult(Stopwatch.GetElapsedTime(start), problem);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Refusal($"the pause has failed ({failure.Message.TrimEnd('.')}). Remove the cause, or {Consent}");
        }
    }

    private string? RunFrozen(FreezerGroup[] groups, Action<CancellationToken> work, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(limit);
        try
        {
            Freeze(groups, deadline.Token);
            work(deadline.Token);
            bool hasGuardThawed = !groups.All(group => group.IsFrozen);
            return hasGuardThawed ? TooLong : null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return TooLong;
        }
        finally
        {
            foreach (FreezerGroup group in groups) group.Thaw();
        }
    }
}
