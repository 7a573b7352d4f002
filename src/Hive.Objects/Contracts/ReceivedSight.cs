namespace Hive.Objects.Contracts;

/// <summary>A drone's report, and the time of its arrival.</summary>
public sealed record ReceivedSight(string Node, DateTimeOffset At, NodeSight Sight);
