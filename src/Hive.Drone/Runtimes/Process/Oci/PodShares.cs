using Hive.Drone.Runtimes.Process.Cells;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>
/// What the isolated containers of a pod have in common besides the network: the host name, the IPC
/// namespace and <c>/dev/shm</c>. The first container that needs them creates them.
/// </summary>
internal sealed class PodShares(ProcessPaths paths)
{
    private const string SharedMemory = "/dev/shm";
    private readonly Lock _lock = new();

    public ContainerPlace Join(ContainerPlace place, ContainerSpec spec)
    {
        string folder = paths.Shares(spec.Pod.Uid, spec.Sandbox.Attempt);
        string? uts = spec.HostNetwork ? null : Path.Combine(folder, "uts"), ipc = spec.HostIpc ? null : Path.Combine(folder, "ipc");
        string memory = spec.HostIpc ? SharedMemory : Path.Combine(folder, "shm");
        lock (_lock)
        {
            Directory.CreateDirectory(folder);
            if (uts is not null) KeptNamespaces.CreateUts(uts);
            if (ipc is not null) KeptNamespaces.CreateIpc(ipc);
            if (!spec.HostIpc && (!Directory.Exists(memory) || Mounts.Below(memory).Count == 0)
                && !Mounts.TryMountMemory(Directory.CreateDirectory(memory).FullName, "mode=1777,size=65536k", out string problem))
            {
                throw new IOException($"cannot mount the pod's {SharedMemory}: {problem}");
            }
        }
        var mount = new MountSpec(memory, SharedMemory, false, true);
        return place with { Uts = uts, Ipc = ipc, DefaultMounts = [.. place.DefaultMounts, mount] };
    }

    public void Remove(ContainerId sandbox)
    {
        string folder = paths.Shares(sandbox.Pod, sandbox.Attempt);
        if (!Directory.Exists(folder)) return;
        Mounts.Clear(folder);
        FileTree.Delete(folder);
    }
}
