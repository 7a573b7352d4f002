using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;

namespace Hive.Drone.Journal;

/// <summary>
/// One durable fact. Replayed in order, the entries give the state that the drone needs after a
/// restart.
/// </summary>
public abstract record JournalEntry
{
    /// <summary>A pod specification was accepted.</summary>
    public sealed record Accepted(DesiredPod Pod) : JournalEntry;

    /// <summary>The durable record of a pod changed.</summary>
    public sealed record Remembered(PodUid Uid, PodRecord Record) : JournalEntry;

    /// <summary>The pod no longer exists in the API and must be stopped.</summary>
    public sealed record Gone(PodUid Uid) : JournalEntry;

    /// <summary>Nothing is left of the pod.</summary>
    public sealed record Forgotten(PodUid Uid) : JournalEntry;

    /// <summary>
    /// Identifies the boot of the machine for all following entries. Monotonic times are not valid
    /// after a reboot.
    /// </summary>
    public sealed record Booted(string BootId) : JournalEntry;

    /// <summary>A complete set at this revision was accepted. After a rollback, it is lower than earlier ones.</summary>
    public sealed record Reached(Revision At) : JournalEntry;
}

/// <summary>The state that results from a replay.</summary>
public sealed class JournalState
{
    /// <summary>One pod in the journal.</summary>
    public sealed record PodEntry(DesiredPod? Desired, bool Gone, PodRecord Record);

    public SortedDictionary<PodUid, PodEntry> Pods { get; } = [];
    public Revision Highest { get; private set; } = Revision.Zero;
    public string BootId { get; private set; } = "";

    public void Apply(JournalEntry entry)
    {
        switch (entry)
        {
            case JournalEntry.Accepted accepted:
                Pods[accepted.Pod.Uid] = Find(accepted.Pod.Uid) with { Desired = accepted.Pod, Gone = false };
                Reach(accepted.Pod.At);
                break;
            case JournalEntry.Remembered remembered: Pods[remembered.Uid] = Find(remembered.Uid) with { Record = remembered.Record }; break;
            case JournalEntry.Gone gone: Pods[gone.Uid] = Find(gone.Uid) with { Gone = true }; break;
            case JournalEntry.Forgotten forgotten: Pods.Remove(forgotten.Uid); break;
            case JournalEntry.Reached reached: Highest = reached.At; break;
            case JournalEntry.Booted booted: Boot(booted.BootId); break;
        }
    }

    /// <summary>The smallest list of entries that gives the same state.</summary>
    public IEnumerable<JournalEntry> Compacted()
    {
        if (BootId.Length > 0) yield return new JournalEntry.Booted(BootId);
        yield return new JournalEntry.Reached(Highest);
        foreach ((PodUid uid, PodEntry pod) in Pods)
        {
            if (pod.Desired is { } desired) yield return new JournalEntry.Accepted(desired);
            yield return new JournalEntry.Remembered(uid, pod.Record);
            if (pod.Gone) yield return new JournalEntry.Gone(uid);
        }
    }

    private PodEntry Find(PodUid uid) => Pods.GetValueOrDefault(uid) ?? new PodEntry(null, false, PodRecord.New);

    private void Boot(string bootId)
    {
        if (bootId == BootId) return;
        BootId = bootId;
        foreach ((PodUid uid, PodEntry pod) in Pods.ToArray())
        {
            PodRecord record = pod.Record with { KillBy = null };
            foreach ((string name, ContainerRecord container) in pod.Record.Containers)
            {
                // The end of the machine is no crash of the container. A kubelet also forgets its back-off.
                ContainerRecord fresh = container with { NotBefore = null, FailureLevel = 0 };
                record = record with { Containers = record.Containers.SetItem(name, fresh) };
            }
            Pods[uid] = pod with { Record = record };
        }
    }

    private void Reach(Revision at)
    {
        if (at > Highest) Highest = at;
    }
}
