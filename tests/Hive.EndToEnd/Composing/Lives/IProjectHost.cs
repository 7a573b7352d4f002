namespace Hive.EndToEnd.Composing.Lives;

/// <summary>Docker or Hive, with the commands that the owner of the project types.</summary>
internal interface IProjectHost
{
    string Name { get; }

    /// <summary>The address that the visitor calls.</summary>
    string Address { get; }

    /// <summary>True if the visitor must be served as soon as <see cref="UpAsync"/> has returned.</summary>
    bool PromisesReadiness { get; }

    Task UpAsync(bool pulls);

    /// <summary>Starts the second project.</summary>
    Task StartProxyAsync();

    Task DownAsync();

    /// <summary>Makes the backend end with an error.</summary>
    Task CrashAsync();

    /// <summary>Kills the programs whose command lines match the pattern.</summary>
    Task KillAsync(string pattern);

    /// <summary>Types the command that restarts services.</summary>
    Task RestartAsync(string services);

    /// <summary>Cuts the power of all machines, and switches them on again.</summary>
    Task RebootAsync();

    /// <summary>Takes the backend away from its machine, if there is another one.</summary>
    Task DrainAsync();
}
