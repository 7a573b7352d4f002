using System.Collections.Concurrent;
using Hive.Api.Limits;
using Hive.Api.Storage;
using Hive.Api.Subresources;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Features.Usage;

/// <summary>Asks the drones for their use of processor and memory, and keeps the answers in this queen's memory.</summary>
internal sealed class UsageRecorder(ObjectStorage storage, ResourceMetrics metrics, ApiLimits limits, TimeProvider time)
{
    /// <summary>Each question may need a TLS handshake, and a thousand at once would delay the queen's other work.</summary>
    private const int DronesAtOnce = 4;

    private readonly Lock _gate = new();
    private readonly UsageHistory _history = new();

    public IReadOnlyList<UsageSample> Read(UsageSubject subject)
    {
        lock (_gate) return _history.Of(subject);
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = DronesAtOnce, CancellationToken = run.Cancellation };
        while (true)
        {
            await run.PauseAsync(limits.UsageEvery);
            var round = new ConcurrentQueue<(UsageSubject, float, float)>();
            await Parallel.ForEachAsync(storage.Scan<Node>(storage.Local, "").ToArray(), options, async (node, stop) =>
            {
                (NodeMetrics? machine, PodMetrics[] pods) = await metrics.MeasureAsync(node).WaitAsync(stop);
                if (machine is not null) Count([new("", "Node", ""), new("", "Node", node.Name)], [machine.Usage]);
                foreach (PodMetrics pod in pods) Count(SubjectsOf(pod), [.. pod.Containers.Select(container => container.Usage)]);
            });
            lock (_gate) _history.Add((uint)time.GetUtcNow().ToUnixTimeSeconds(), round);

            void Count(IEnumerable<UsageSubject> subjects, OrdinalMap<Quantity>[] uses)
            {
                float cores = uses.Sum(use => use["cpu"].MilliValue / 1000f), bytes = uses.Sum(use => (float)use["memory"].Value);
                foreach (UsageSubject subject in subjects) round.Enqueue((subject, cores, bytes));
            }
        }
    }

    /// <summary>A pod also counts for its workload, whose chart then outlasts a rollout.</summary>
    private IEnumerable<UsageSubject> SubjectsOf(PodMetrics pod)
    {
        string space = pod.Namespace;
        yield return new("", "Pod", "");
        yield return new(space, "Pod", "");
        yield return new(space, "Pod", pod.Name);
        if (ControllerOf<Pod>(space, pod.Name) is not { } owner) yield break;
        yield return owner;
        if (owner.Kind == "ReplicaSet" && ControllerOf<ReplicaSet>(space, owner.Name) is { } deployment) yield return deployment;
    }

    private UsageSubject? ControllerOf<T>(string space, string name) where T : HiveObject
    {
        T? owned = storage.Find<T>(storage.Local, space, name)?.Value;
        OwnerReference? owner = owned is null ? null : OwnerFacts.ControllerOf(owned);
        // Users write these references, and nothing else bounds their length.
        return owner is { Kind: not "Pod", Kind.Length: < 64, Name.Length: < 254 } ? new(space, owner.Kind, owner.Name) : null;
    }
}
