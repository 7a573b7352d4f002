namespace Hive.Compose;

/// <summary>One Compose file.</summary>
/// <param name="Path">Absolute.</param>
public sealed record ComposeSource(string Path, UserText Text);

/// <summary>All that decides how a project is read.</summary>
/// <param name="Sources">The main file, and then its overrides.</param>
/// <param name="Shell">Looks up a variable of the user's shell.</param>
public sealed record ComposeRequest(IReadOnlyList<ComposeSource> Sources, IProjectFiles Files, Func<string, string?> Shell)
{
    /// <summary>Absolute paths. They replace <c>.env</c>.</summary>
    public IReadOnlyList<string> EnvFiles { get; init; } = [];

    /// <summary>They replace the variable <c>COMPOSE_PROFILES</c>.</summary>
    public IReadOnlyList<string> Profiles { get; init; } = [];

    /// <summary>Null unless the user runs one command, and not the project.</summary>
    public OneOff? OneOff { get; init; }
}
