namespace Hive.Drone.Contracts;

/// <summary>A drone cannot start. The message explains why, and what to do.</summary>
public sealed class DroneStartException(string message, Exception? inner = null) : Exception(message, inner);
