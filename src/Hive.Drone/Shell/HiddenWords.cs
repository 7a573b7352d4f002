namespace Hive.Drone.Shell;

/// <summary>Keeps a command out of a runtime's error. More users may read that error than the Secret with the command.</summary>
internal static class HiddenWords
{
    /// <summary>A runtime quotes a program that it cannot find. That may be a whole command line, written as one word.</summary>
    public static string Shorten(string error, string? program)
    {
        if (program?.Split(' ', 2) is not [var name, _]) return error;
        string quoted = program.Replace("\"", "\\\"", StringComparison.Ordinal), shown = $"{name} ...";
        return error.Replace(program, shown, StringComparison.Ordinal).Replace(quoted, shown, StringComparison.Ordinal);
    }
}
