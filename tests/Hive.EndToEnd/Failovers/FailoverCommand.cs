using System.CommandLine;
using System.Globalization;
using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit;

namespace Hive.EndToEnd.Failovers;

/// <summary><c>./test standby</c>.</summary>
internal static class FailoverCommand
{
    private const int DiskMebibytes = 1024;

    public static async Task<int> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        var names = new Argument<string[]>("steps") { Description = "Only these steps, in this order", Arity = ArgumentArity.ZeroOrMore };
        names.AcceptOnlyFromAmong([.. FailoverStep.All.Select(step => step.Name)]);
        var seed = new Option<int>("--seed") { Description = "Chooses the order of the steps", DefaultValueFactory = _ => 1 };
        var count = new Option<int>("--count") { Description = "The number of seeded steps", DefaultValueFactory = _ => 50 };
        var runtime = new Option<Runtime>("--runtime") { Description = "The runtime of all machines" };
        var timeout = new Option<string?>("--node-timeout") { Description = "The setting nodeTimeout, for a busy machine" };
        var command = new RootCommand("Runs the shop on volumes of the class standby") { names, seed, count, runtime, timeout };
        command.SetAction(parsed =>
        {
            string logs = Path.Combine(Tool.Repository, "artifacts", "standby", $"{Environment.ProcessId}");
            (string, string)[] settings = parsed.GetValue(timeout) is { } seconds ? [("nodeTimeout", seconds)] : [];
            var options = new RackOptions(parsed.GetValue(runtime), Tool.Hive, logs, settings) { DiskMebibytes = DiskMebibytes };
            IEnumerable<FailoverStep> steps = parsed.GetValue(names) is [_, ..] chosen
                ? chosen.Select(name => FailoverStep.All.Single(step => step.Name == name))
                : FailoverStep.Draw(parsed.GetValue(seed)).Take(parsed.GetValue(count));
            Say($"logs are in {logs}; to repeat this run: ./test standby {string.Join(' ', arguments)}");
            return CountAsync(new FailoverRun(options, Say), steps, cancellation);
        });

        // The machines must be switched off after an interruption, however long that takes.
        var invocation = new InvocationConfiguration { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false };
        return await command.Parse(arguments).InvokeAsync(invocation, cancellation);
    }

    private static async Task<int> CountAsync(FailoverRun run, IEnumerable<FailoverStep> steps, CancellationToken cancellation)
    {
        Needs.Root();
        int broken = 0;
        try
        {
            await run.RunAsync(steps, cancellation);
        }
        catch (Exception failure) when (failure is TimeoutException or InvalidOperationException or Xunit.Sdk.XunitException)
        {
            Say($"FAILED: {failure.Message}");
            broken = 1;
        }
        foreach (string excess in run.TooSlow) Say($"FAILED: {excess}");
        int failed = run.TooSlow.Count + broken;
        Console.WriteLine($"{run.Passed} passed, {failed} failed, 0 skipped");
        return Math.Min(1, failed);
    }

    private static void Say(string text) => Console.WriteLine($"{DateTime.Now.ToString("T", CultureInfo.InvariantCulture)} {text}");
}
