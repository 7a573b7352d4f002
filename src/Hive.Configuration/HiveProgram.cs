using System.Diagnostics;

namespace Hive.Configuration;

/// <summary>The running program, whatever the name of its file.</summary>
internal static class HiveProgram
{
    /// <summary>Read at the start, because an upgrade may replace the file while this process runs.</summary>
    public static readonly string Executable = Environment.ProcessPath ?? System.IO.Path.Combine(AppContext.BaseDirectory, "hive");

    /// <summary>
    /// How a user can call it: the launcher script in the current folder if there is one, otherwise
    /// the executable.
    /// </summary>
    public static string Path
    {
        get
        {
            string launcher = System.IO.Path.Combine(Directory.GetCurrentDirectory(), "hive");
            return File.Exists(launcher) ? launcher : Executable;
        }
    }

    /// <summary>Starts the same program again with other arguments.</summary>
    public static ProcessStartInfo Again(IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(Executable);
        // With `dotnet hive.dll`, the executable is the .NET runtime.
        if (System.IO.Path.GetFileName(Executable) == "dotnet")
        {
            start.ArgumentList.Add(System.IO.Path.Combine(AppContext.BaseDirectory, "hive.dll"));
        }
        foreach (string argument in arguments) start.ArgumentList.Add(argument);
        return start;
    }
}
