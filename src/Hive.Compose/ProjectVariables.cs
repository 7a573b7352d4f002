namespace Hive.Compose;

/// <summary>The variables by which Docker Compose chooses the files of a project.</summary>
public static class ProjectVariables
{
    public const string Files = "COMPOSE_FILE";

    /// <summary>Returns the files of variables that the shell names in place of <c>.env</c>.</summary>
    public static string[] EnvFilesOf(Func<string, string?> shell) =>
        shell("COMPOSE_ENV_FILES")?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Returns the absolute paths that <c>COMPOSE_FILE</c> names for a folder. They are none if it is not set.</summary>
    /// <param name="envFiles">Absolute paths. They replace the folder's <c>.env</c>.</param>
    public static string[] FilesIn(string folder, IProjectFiles files, IReadOnlyList<string> envFiles, Func<string, string?> shell)
    {
        EnvFile variables;
        try
        {
            variables = DocumentLoader.ReadVariables(files, folder, envFiles, shell, new Remarks());
        }
        catch (ComposeException)
        {
            // The reading of the project reports this mistake with its line.
            return [];
        }
        string separator = variables.LookUp("COMPOSE_PATH_SEPARATOR") is { Length: > 0 } chosen ? chosen : ":";
        string[] written = variables.LookUp(Files)?.Split(separator, StringSplitOptions.RemoveEmptyEntries) ?? [];
        return [.. written.Select(path => Path.GetFullPath(path, folder))];
    }

    /// <summary>Returns those of the folders' <c>.env</c> files that exist, unless the shell turns them off.</summary>
    public static string[] UsualEnvFiles(IEnumerable<string> folders, IProjectFiles files, Func<string, string?> shell)
    {
        if (shell("COMPOSE_DISABLE_ENV_FILE")?.ToLowerInvariant() is "1" or "t" or "true") return [];
        IEnumerable<string> paths = folders.Select(folder => Path.Combine(folder, ".env")).Distinct();
        return [.. paths.Where(path => files.KindOf(path) is PathKind.File or PathKind.Special)];
    }
}
