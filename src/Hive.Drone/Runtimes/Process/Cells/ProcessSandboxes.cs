using System.Collections.Concurrent;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process.Cells;

/// <summary>
/// The sandboxes of the process runtime: an address, a network namespace if there is a pod network,
/// and a record on disk. No process belongs to a sandbox.
/// </summary>
/// <param name="seed">Selects the first loopback address, so that drones on one machine use different ones.</param>
internal sealed class ProcessSandboxes(ProcessPaths paths, string bootId, string seed)
{
    private readonly LoopbackAddresses _addresses = new(seed);

    /// <summary>
    /// Held while a record changes. A pod has one record, but its old sandbox may be removed while
    /// the next one starts.
    /// </summary>
    private readonly Lock _records = new();

    /// <summary>Stopped sandboxes whose records could not be written. A full disk gets room only after pods have stopped.</summary>
    private readonly ConcurrentDictionary<PodUid, int> _stopped = new();

    /// <summary>
    /// Stops the sandboxes whose network namespace is no longer mounted. A machine that is a container
    /// loses its mounts at a restart, but keeps its boot id.
    /// </summary>
    public void StopUnmounted()
    {
        if (!Directory.Exists(paths.Pods)) return;
        foreach (string directory in Directory.GetDirectories(paths.Pods))
        {
            var pod = new PodUid(Path.GetFileName(directory));
            if (Find(pod) is not { Stopped: false, Network: { } network } record || record.BootId != bootId) continue;
            if (Mounts.Below(network).Count == 0) Stop(new ContainerId(pod, ContainerId.Sandbox, record.Attempt));
        }
    }

    /// <returns>The file of the pod's network namespace, if it has one.</returns>
    public string? Start(SandboxSpec spec)
    {
        lock (_records)
        {
            Directory.CreateDirectory(paths.Pod(spec.Pod.Uid));
            SandboxRecord? known = Find(spec.Pod.Uid);
            bool isKnown = known is { Stopped: false } && known.Attempt >= spec.Attempt && known.BootId == bootId;
            string? network = null;
            if (spec.Address is not null)
            {
                network = isKnown && known!.Network is { } present ? present : paths.Network(spec.Pod.Uid, spec.Attempt);
                NetworkNamespaces.Create(network);
            }
            if (!isKnown)
            {
                var record = new SandboxRecord(
                    spec.Pod.Namespace, spec.Pod.Name, spec.Attempt, AddressFor(spec, known), bootId, false, network, new(spec.Sysctls));
                RecordFiles.Write(paths.Sandbox(spec.Pod.Uid), record, ProcessJson.Default.SandboxRecord);
                _stopped.TryRemove(spec.Pod.Uid, out _);
            }
            return network;
        }
    }

    public void Stop(ContainerId id)
    {
        lock (_records)
        {
            if (RecordOf(id) is not { } record) return;
            try
            {
                RecordFiles.Write(paths.Sandbox(id.Pod), record with { Stopped = true }, ProcessJson.Default.SandboxRecord);
            }
            catch (IOException)
            {
                // The next process of this drone finds the sandbox running, and stops it again.
                _stopped[id.Pod] = record.Attempt;
            }
        }
    }

    public void RemoveNetwork(ContainerId id) => NetworkNamespaces.Remove(paths.Network(id.Pod, id.Attempt));

    /// <summary>Deletes the record, and the pod's folder once it is empty.</summary>
    public void Remove(ContainerId id)
    {
        lock (_records)
        {
            if (RecordOf(id) is not null)
            {
                File.Delete(paths.Sandbox(id.Pod));
                _stopped.TryRemove(id.Pod, out _);
            }
            string pod = paths.Pod(id.Pod);
            if (Directory.Exists(pod) && !Directory.EnumerateFileSystemEntries(pod).Any()) Directory.Delete(pod);
        }
    }

    public SandboxRecord? Find(PodUid pod)
    {
        SandboxRecord? record = RecordFiles.TryRead(paths.Sandbox(pod), ProcessJson.Default.SandboxRecord);
        return _stopped.TryGetValue(pod, out int attempt) && record?.Attempt == attempt ? record with { Stopped = true } : record;
    }

    /// <summary>A sandbox from before the machine's last start no longer runs.</summary>
    public ObservedSandbox Observe(PodUid pod, SandboxRecord record) => new(
        new ContainerId(pod, ContainerId.Sandbox, record.Attempt).ToString(), !record.Stopped && record.BootId == bootId,
        record.Address.Length == 0 ? null : record.Address, record.Attempt, IsEmptyNamespace: record.Network is not null);

    /// <summary>A pod without an address of the pod network keeps its loopback address.</summary>
    private string AddressFor(SandboxSpec spec, SandboxRecord? known)
    {
        if (spec.Address is { } given) return given;
        if (spec.HostNetwork) return "";
        return known is { Network: null, Address.Length: > 0 } ? known.Address : _addresses.Next(TakenAddresses());
    }

    private IEnumerable<string> TakenAddresses()
    {
        foreach (string directory in Directory.EnumerateDirectories(paths.Pods))
        {
            if (Find(new PodUid(Path.GetFileName(directory))) is { } record) yield return record.Address;
        }
    }

    /// <summary>The record of this sandbox. Null if the pod has a newer one.</summary>
    private SandboxRecord? RecordOf(ContainerId sandbox) =>
        Find(sandbox.Pod) is { } record && record.Attempt <= sandbox.Attempt ? record : null;
}
