using System.Text;
using Hive.Platform.Programs;

namespace Hive.Drone.Runtimes.Process.Cells;

/// <summary>Runs the cell as a short command, and reads its output.</summary>
internal static class CellCommand
{
    private const int LongestOutput = DroneLimits.TerminationMessageBytes * 4;

    public static async Task<ExecOutcome> RunAsync(
        string program, IEnumerable<string> arguments, TimeSpan timeout, CancellationToken cancellation)
    {
        var output = new StringBuilder();
        var call = new ProgramCall(program, arguments, timeout)
        {
            Print = text =>
            {
                if (output.Length < LongestOutput) output.Append(text);
            },
        };
        call.Start.Environment.Clear();
        ProgramResult result = await ProgramRunner.RunAsync(call, cancellation);
        return new ExecOutcome(result.ExitCode, output.ToString(), result.HasTimedOut ? "timed out" : result.Error);
    }
}
