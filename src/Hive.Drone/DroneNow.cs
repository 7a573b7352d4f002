using Hive.Drone.Contracts;

namespace Hive.Drone;

/// <summary>The two clocks for decisions: one for deadlines, one for displayed times.</summary>
public readonly record struct DroneNow(HostTime Host, WallTime Wall);
