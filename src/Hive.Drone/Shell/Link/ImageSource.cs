namespace Hive.Drone.Shell;

/// <summary>Another node that has an image, and the address of its drone.</summary>
public sealed record ImageSource(string Node, string Host, int Port);
