using System.CommandLine;
using System.Globalization;
using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit;

namespace Hive.EndToEnd.Returns;

/// <summary><c>./test returns</c>. After a failure, and after a step that adds machines, it goes on with a new cluster.</summary>
internal static class ReturnCommand
{
    private const int DiskMebibytes = 1024;

    public static async Task<int> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        var names = new Argument<string[]>("steps") { Description = "Only these steps, in this order", Arity = ArgumentArity.ZeroOrMore };
        names.AcceptOnlyFromAmong([.. ReturnStep.All.Select(step => step.Name)]);
        var timeout = new Option<string>("--node-timeout")
        {
            Description = "The setting nodeTimeout. With the default, a restored machine is back before a failover",
            DefaultValueFactory = _ => "30s",
        };
        var command = new RootCommand("Runs the shop on machines that return from the past") { names, timeout };
        command.SetAction(parsed =>
        {
            string logs = Path.Combine(Tool.Repository, "artifacts", "returns", $"{Environment.ProcessId}");
            var options = new RackOptions(Runtime.Process, Tool.Hive, logs, ("nodeTimeout", parsed.GetRequiredValue(timeout)))
            {
                DiskMebibytes = DiskMebibytes,
            };
            IEnumerable<ReturnStep> steps = parsed.GetValue(names) is [_, ..] chosen
                ? chosen.Select(name => ReturnStep.All.Single(step => step.Name == name))
                : ReturnStep.All;
            Say($"logs are in {logs}");
            return CountAsync(options, new Queue<ReturnStep>(steps), cancellation);
        });

        // The machines must be switched off after an interruption, however long that takes.
        var invocation = new InvocationConfiguration { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false };
        return await command.Parse(arguments).InvokeAsync(invocation, cancellation);
    }

    private static async Task<int> CountAsync(RackOptions options, Queue<ReturnStep> steps, CancellationToken cancellation)
    {
        Needs.Root();
        int passed = 0, failed = 0;
        for (int cluster = 1; steps.Count > 0; cluster++)
        {
            var run = new ReturnRun(options with { Logs = Path.Combine(options.Logs, $"cluster-{cluster}") }, Say);
            try
            {
                await run.RunAsync(steps, cancellation);
            }
            catch (Exception failure) when (failure is TimeoutException or InvalidOperationException or Xunit.Sdk.XunitException)
            {
                Say($"FAILED: {steps.Dequeue().Name}: {failure.Message}");
                failed++;
            }
            passed += run.Passed;
        }
        Console.WriteLine($"{passed} passed, {failed} failed, 0 skipped");
        return Math.Min(1, failed);
    }

    private static void Say(string text) => Console.WriteLine($"{DateTime.Now.ToString("T", CultureInfo.InvariantCulture)} {text}");
}
