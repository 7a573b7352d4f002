using Hive.Objects;

namespace Hive.Drone.Usage;

/// <summary>The reason and message of the condition <see cref="DroneConditions.CannotStartPods"/>.</summary>
public sealed record NodeFault(string Reason, string Message)
{
    public const string DiskFull = "DiskFull", DiskNotWritable = "DiskNotWritable", DiskStalled = "DiskStalled";
    public const string SandboxesFail = "SandboxesFail";
}

/// <summary>Everything that keeps new pods away from a node that is ready.</summary>
/// <param name="DiskUsers">Names the largest users of the disks that are short. Empty until they are counted.</param>
public readonly record struct NodeHealth(Pressure Pressure, string DiskUsers, NodeFault? Fault)
{
    public static readonly NodeHealth Sound = new(Pressure.None, "", null);

    /// <summary>The types of the conditions that are true.</summary>
    public IEnumerable<string> Conditions()
    {
        if (Pressure.HasFlag(Pressure.Memory)) yield return NodeConditionType.MemoryPressure;
        if (Pressure.HasFlag(Pressure.Disk) || Pressure.HasFlag(Pressure.Inodes)) yield return NodeConditionType.DiskPressure;
        if (Pressure.HasFlag(Pressure.ProcessIds)) yield return NodeConditionType.PIDPressure;
        if (Fault is not null) yield return DroneConditions.CannotStartPods;
    }
}
