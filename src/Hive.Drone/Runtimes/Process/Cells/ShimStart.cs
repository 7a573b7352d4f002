using Hive.Drone.Contracts;

namespace Hive.Drone.Runtimes.Process.Cells;

/// <summary>The result of starting a container's shim.</summary>
/// <param name="Outcome">Null if the program could not be run.</param>
/// <param name="Problem">The shim's words about that.</param>
internal sealed record ShimStart(OrderOutcome? Outcome, string Problem)
{
    /// <summary>Text with which the shim reports ETIME.</summary>
    private const string TooLate = "errno 62";

    public static async Task<ShimStart> RunAsync(string cell, string spec, TimeSpan timeout, CancellationToken cancellation)
    {
        ExecOutcome shim = await CellCommand.RunAsync(cell, ["shim", spec], timeout, cancellation);
        string said = shim.Output.Trim();
        return new ShimStart(
            shim.ExitCode == 0 ? OrderOutcome.Done : said.EndsWith(TooLate, StringComparison.Ordinal) ? OrderOutcome.TooLate : null,
            said.Length > 0 ? said : shim.Problem);
    }
}
