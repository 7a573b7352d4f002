using Hive.Platform.Programs;

namespace Hive.Doctor;

/// <summary>Asks a program of this machine, such as nft.</summary>
internal static class MachineProgram
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>Returns the program's output. Returns null if the program is missing, fails or hangs.</summary>
    public static async Task<string?> AskAsync(string name, string[] words, CancellationToken cancellation)
    {
        ProgramResult result = await ProgramRunner.RunAsync(new ProgramCall(name, words, Deadline), cancellation);
        return result.ExitCode == 0 ? result.Output : null;
    }
}
