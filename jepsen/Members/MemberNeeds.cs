using Hive.TestKit;

namespace Hive.Jepsen.Members;

/// <summary>Requirements of faults that must be fulfilled when members are started.</summary>
[Flags]
public enum MemberNeeds
{
    None = 0,

    /// <summary>Each member needs its own network namespace, with tools to disturb the network.</summary>
    Namespaces = 1,

    /// <summary>Members need a preloaded clock library.</summary>
    FalseClocks = 2,

    /// <summary>Each data directory needs its own small file system.</summary>
    SmallDisks = 4,

    /// <summary>Members need a wrapper that can delay their syncs.</summary>
    SlowSyncs = 1024,

    /// <summary>Drones are needed in addition to queens.</summary>
    Drones = 8,

    /// <summary>A spare node is needed, on which an additional queen can run for a while.</summary>
    SpareNode = 16,

    /// <summary>Each drone needs its own container engine for its pods.</summary>
    Engines = 32,

    /// <summary>The cluster grows from its first queen, whose cluster file names no other.</summary>
    Grown = 64,

    /// <summary>The queens begin with the program of an earlier release.</summary>
    OlderRelease = 128,
}
