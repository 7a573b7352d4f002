namespace Hive.Drone.Runtimes.Process.Cells;

/// <summary>What the process runtime has found on this machine at its start.</summary>
/// <param name="Cell">The path of the cell.</param>
/// <param name="RootProblem">Why containers cannot have a root file system of their own. Empty if they can.</param>
/// <param name="Groups">Null if control groups are not writable.</param>
internal sealed record ProcessMachine(
    ProcessPaths Paths, string Cell, string RootProblem, ControlGroups? Groups, string GroupProblem, bool HasPodNetwork)
{
    public bool HasOwnRoots => RootProblem.Length == 0;

    /// <summary>What pods do not get here, for the drone's log.</summary>
    public IEnumerable<string> Notes()
    {
        if (!HasOwnRoots)
        {
            yield return $"containers share the file system of this machine, because they cannot have their own ({RootProblem}); "
                + "the paths of volumes are in HIVE_VOLUME_<NAME>";
        }
        if (Groups is null)
        {
            yield return "CPU limits are not enforced and the memory limit applies to each process, "
                + $"because control groups are not writable ({GroupProblem})";
        }
        if (Groups is { LimitsMemory: false }) yield return $"memory limits are not enforced, because {KernelFeatures.MemoryLack}";
        if (!HasPodNetwork)
        {
            yield return "pods share the network of this machine: hostPort has no effect, and programs must listen on POD_IP";
        }
    }
}
