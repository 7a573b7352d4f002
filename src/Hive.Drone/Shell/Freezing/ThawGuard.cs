using System.ComponentModel;
using System.Diagnostics;
using Hive.Platform;
using Hive.Platform.Programs;

namespace Hive.Drone.Shell;

/// <summary>
/// Thaws containers without the drone. A shell does that as soon as the drone dies, and at the limit if
/// the drone hangs. If both are killed together, the next start of the drone finds a record, and thaws.
/// </summary>
internal sealed class ThawGuard : IDisposable
{
    /// <summary>Its input ends when the drone does. The second thaw is for a drone that was slow to freeze.</summary>
    private const string Script = """
        trap '' HUP INT TERM PIPE
        thaw() { while [ $# -gt 0 ]; do echo "$1" >"$2"; shift 2; done; }
        command -v timeout >/dev/null || exit
        echo ready
        exec >/dev/null 2>&1
        timeout -s KILL "$0" cat
        thaw "$@"
        cat
        thaw "$@"
        """;

    private readonly Process _shell;
    private readonly string _record;

    private ThawGuard(Process shell, string record) => (_shell, _record) = (shell, record);

    /// <param name="records">The folder of the records.</param>
    /// <exception cref="IOException">The guard does not run, so nothing may be frozen.</exception>
    public static ThawGuard Start(IReadOnlyList<FreezerGroup> groups, TimeSpan limit, string records)
    {
        string record = Path.Combine(Directory.CreateDirectory(records).FullName, Path.GetRandomFileName());
        var guard = new ThawGuard(StartShell(groups, limit), record);
        try
        {
            // A power cut ends the freeze too, so the record need not be durable.
            File.WriteAllLines(record, groups.Select(group => group.SwitchFile));
            if (guard._shell.StandardOutput.ReadLine() is null) throw new IOException("this node lacks the program sh or timeout");
            return guard;
        }
        catch
        {
            guard.Dispose();
            throw;
        }
    }

    /// <summary>Thaws what an earlier process of this drone has left frozen.</summary>
    public static void Recover(string records)
    {
        foreach (string record in Directory.Exists(records) ? Directory.GetFiles(records) : [])
        {
            foreach (string file in SystemFile.ReadLines(record).Where(File.Exists)) new FreezerGroup(file).Thaw();
            File.Delete(record);
        }
    }

    /// <summary>Waits for the shell's last thaw, so that it cannot end a later freeze.</summary>
    public void Dispose()
    {
        _shell.StandardInput.Close();
        _shell.WaitForExit();
        _shell.Dispose();
        File.Delete(_record);
    }

    private static Process StartShell(IReadOnlyList<FreezerGroup> groups, TimeSpan limit)
    {
        // A healthy drone thaws first. The own session keeps signals to the drone's process group away.
        string seconds = $"{(int)Math.Ceiling(limit.TotalSeconds) + 1}";
        string[] switches = [.. groups.SelectMany(group => new[] { group.ThawWord, group.SwitchFile })];
        var start = new ProcessStartInfo("setsid", ["/bin/sh", "-c", Script, seconds, .. switches])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        try
        {
            return ProgramRunner.StartOwned(start, endedBy: "the end of its input");
        }
        catch (Win32Exception refused)
        {
            throw new IOException($"setsid of util-linux does not start: {refused.Message}", refused);
        }
    }
}
