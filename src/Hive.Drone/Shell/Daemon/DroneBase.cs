using Hive.Drone.Runtimes;

namespace Hive.Drone.Shell;

/// <summary>What a drone opens before it builds its other parts.</summary>
internal sealed record DroneBase(
    DroneOptions Options, IQueenLink Link, IContainerRuntime Runtime, RuntimeTrial Trial, DroneJournal Journal)
{
    public string PathOf(string name) => Path.Combine(Options.DataDirectory, name);
}
