using Hive.Images.Registries;
using Hive.Objects;

namespace Hive.Drone.Runtimes.Process.Cells;

/// <summary>Settings of the process runtime.</summary>
public sealed record ProcessOptions
{
    public Func<ClusterSettings> Settings { get; init; } = () => ClusterSettings.Defaults;

    /// <inheritdoc cref="RegistryAccess.AuthorityFolder"/>
    public string? AuthorityFolder { get; init; }

    /// <summary>Gets the lines for the drone's log.</summary>
    public Action<string> Notice { get; init; } = _ => { };

    /// <summary>Where crun and runc may be.</summary>
    public IReadOnlyList<string> ProgramFolders { get; init; } =
        [.. $"{Environment.GetEnvironmentVariable("PATH")}:{ContainerProgram.UsualPath}".Split(':').Where(Path.IsPathRooted)];

    /// <summary>The path of a program. Null if it is not installed.</summary>
    internal string? Locate(string name) => ProgramFolders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
}
