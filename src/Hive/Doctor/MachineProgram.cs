using System.ComponentModel;
using System.Diagnostics;

namespace Hive.Doctor;

/// <summary>Asks a program of this machine, such as nft.</summary>
internal static class MachineProgram
{
    /// <summary>Returns the program's output. Returns null if the program is missing or fails.</summary>
    public static async Task<string?> AskAsync(string name, string[] words, CancellationToken cancellation)
    {
        try
        {
            var start = new ProcessStartInfo(name, words) { RedirectStandardOutput = true, RedirectStandardError = true };
            using Process? program = Process.Start(start);
            if (program is null) return null;
            string output = await program.StandardOutput.ReadToEndAsync(cancellation);
            await program.WaitForExitAsync(cancellation);
            return program.ExitCode == 0 ? output : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
