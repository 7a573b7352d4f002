using System.Collections.Concurrent;
using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes.Process.Oci;

namespace Hive.Drone.Runtimes.Process;

/// <summary>Lists the pods of the process runtime, and takes apart what has stopped.</summary>
internal sealed class ProcessPods(ProcessPaths paths, ContainerFiles containers, ProcessSandboxes sandboxes, OciContainers isolated)
{
    /// <summary>
    /// The released pods, each with its first observation since. Only a removal changes their files,
    /// so a node with thousands of them does not read those every second.
    /// </summary>
    private readonly ConcurrentDictionary<PodUid, Lazy<ObservedPod?>> _released = new();

    public ImmutableArray<ObservedPod> List()
    {
        IEnumerable<string> folders = Directory.EnumerateDirectories(paths.Pods).Order(StringComparer.Ordinal);
        IEnumerable<PodUid> pods = folders.Select(folder => new PodUid(Path.GetFileName(folder)));
        return [.. pods.Select(pod => _released.TryGetValue(pod, out var known) ? known.Value : Observe(pod)).OfType<ObservedPod>()];
    }

    /// <inheritdoc cref="IContainerRuntime.ReleaseAsync"/>
    public async Task<OrderOutcome> ReleaseAsync(PodUid pod, CancellationToken cancellation)
    {
        _released.TryRemove(pod, out _);
        try
        {
            if (Observe(pod) is not { } seen) return OrderOutcome.Done;
            foreach (ContainerId id in seen.Containers.Select(container => new ContainerId(pod, container.Name, container.Attempt)))
            {
                await DismantleAsync(id, cancellation);
                containers.KeepOnlyLog(id);
            }
            if (seen.Sandbox is { } sandbox) await DismantleSandboxAsync(new(pod, ContainerId.Sandbox, sandbox.Attempt), cancellation);
            _released[pod] = new Lazy<ObservedPod?>(() => Observe(pod), LazyThreadSafetyMode.PublicationOnly);
            return OrderOutcome.Done;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return OrderOutcome.Retry("", failure.Message);
        }
    }

    /// <inheritdoc cref="IContainerRuntime.RemoveAsync"/>
    public async Task<OrderOutcome> RemoveAsync(ContainerId id, CancellationToken cancellation)
    {
        try
        {
            if (id.IsSandbox)
            {
                await DismantleSandboxAsync(id, cancellation);
                sandboxes.Remove(id);
            }
            else
            {
                await DismantleAsync(id, cancellation);
                containers.Delete(id);
            }
            return OrderOutcome.Done;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return OrderOutcome.Retry("", failure.Message);
        }
        finally
        {
            _released.TryRemove(id.Pod, out _);
        }
    }

    /// <exception cref="IOException">A process of the container has not ended.</exception>
    private async Task DismantleAsync(ContainerId id, CancellationToken cancellation)
    {
        if (containers.RunningProcesses(id) is not null) throw new IOException($"{id} still runs");
        if (containers.Find(id) is not { } record) return;
        await isolated.DismantleAsync(id, record, cancellation);
        ControlGroups.Kill(record.Cgroups);
        ControlGroups.Remove(record.Cgroups);
    }

    private async Task DismantleSandboxAsync(ContainerId id, CancellationToken cancellation)
    {
        await isolated.RemoveSandboxAsync(id, cancellation);
        sandboxes.RemoveNetwork(id);
    }

    /// <summary>Returns null if the runtime has nothing of the pod.</summary>
    private ObservedPod? Observe(PodUid pod)
    {
        SandboxRecord? record = sandboxes.Find(pod);
        ImmutableArray<ObservedContainer> attempts = [.. containers.Observe(pod)];
        if (record is null && attempts.IsEmpty) return null;
        ObservedSandbox? sandbox = record is null ? null : sandboxes.Observe(pod, record);
        return new ObservedPod(pod, record?.Namespace ?? "", record?.Name ?? "", 0, sandbox, attempts);
    }
}
