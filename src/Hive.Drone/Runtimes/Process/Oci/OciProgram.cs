using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Platform;
using Hive.Primitives;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>The command line of crun or runc, which is the same for both.</summary>
/// <param name="File">The program's path.</param>
internal sealed record OciProgram(string File, ProcessPaths Paths)
{
    public const string Configuration = "config.json", ProcessNumber = "pid", Console = "console";
    private const string Log = "runtime.log";

    /// <summary>The folder in which the program keeps a folder for each container.</summary>
    public string State => Path.Combine(Paths.Root, "oci", Path.GetFileName(File));

    /// <summary>Warnings and errors go to a file in the bundle, so that they stay out of the container's log.</summary>
    /// <param name="bundle">The folder with the container's configuration.</param>
    public string[] Line(string bundle, params IEnumerable<string> command) =>
        [File, "--root", State, "--log", Path.Combine(bundle, Log), "--log-format", "json", .. command];

    /// <summary>The last error in the bundle's log. Null if it has none.</summary>
    public static string? ErrorIn(string bundle) => System.IO.File.Exists(Path.Combine(bundle, Log))
        ? LastError(SystemFile.ReadText(Path.Combine(bundle, Log)))
        : null;

    public static void ClearLog(string bundle) => System.IO.File.Delete(Path.Combine(bundle, Log));

    /// <summary>An entry is one line, or several for newer versions of crun. Only its first line begins with a brace.</summary>
    internal static string? LastError(string log) => log.Replace("\n{", "\0{", StringComparison.Ordinal)
        .Split('\0', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        .Select(ErrorOf).LastOrDefault(error => error is not null);

    private static string? ErrorOf(string line)
    {
        try
        {
            return DeepJson.Parse(line) is JsonObject entry && $"{entry["level"]}" is "error" or "fatal" ? $"{entry["msg"]}" : null;
        }
        catch (JsonException)
        {
            // crun does not escape every character of a message.
            return line;
        }
    }
}
