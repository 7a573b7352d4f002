using System.CommandLine;
using System.Globalization;
using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit;

namespace Hive.EndToEnd.Shop;

/// <summary><c>./test shop</c>.</summary>
internal static class ShopCommand
{
    public static async Task<int> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        var names = new Argument<string[]>("steps") { Description = "Only these steps, in this order", Arity = ArgumentArity.ZeroOrMore };
        names.AcceptOnlyFromAmong([.. ShopStep.All.Select(step => step.Name)]);
        var seed = new Option<int>("--seed") { Description = "Chooses steps and machines", DefaultValueFactory = _ => 1 };
        var minutes = new Option<double>("--minutes") { Description = "Begin no step after this time", DefaultValueFactory = _ => 10 };
        var runtime = new Option<Runtime>("--runtime") { Description = "The runtime of all machines" };
        var servers = new Option<string>("--servers") { Description = "Another hive for queens and drones, such as an earlier release" };
        var command = new RootCommand("Runs the reference application under its visitor") { names, seed, minutes, runtime, servers };
        command.SetAction(parsed =>
        {
            string logs = Path.Combine(Tool.Repository, "artifacts", "shop", $"{Environment.ProcessId}");
            var options = new RackOptions(parsed.GetValue(runtime), parsed.GetValue(servers) ?? Tool.Hive, logs) { Client = Tool.Hive };
            TimeSpan end = Period.Now + TimeSpan.FromMinutes(parsed.GetValue(minutes));
            IEnumerable<ShopStep> steps = parsed.GetValue(names) is [_, ..] chosen
                ? chosen.Select(name => ShopStep.All.Single(step => step.Name == name))
                : ShopStep.Draw(parsed.GetValue(seed)).TakeWhile(_ => Period.Now < end);
            Say($"logs are in {logs}; to repeat this run: ./test shop {string.Join(' ', arguments)}");
            return CountAsync(new ShopRun(options, parsed.GetValue(seed), Say), steps, cancellation);
        });
        // The machines must be switched off after an interruption, however long that takes.
        var settings = new InvocationConfiguration { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false };
        return await command.Parse(arguments).InvokeAsync(settings, cancellation);
    }

    private static async Task<int> CountAsync(ShopRun run, IEnumerable<ShopStep> steps, CancellationToken cancellation)
    {
        Needs.Root();
        int failed = 0;
        try
        {
            await run.RunAsync(steps, cancellation);
        }
        catch (Exception broken) when (broken is TimeoutException or InvalidOperationException or Xunit.Sdk.XunitException)
        {
            Say($"FAILED: {broken.Message}");
            failed = 1;
        }
        Console.WriteLine($"{run.Passed} passed, {failed} failed, 0 skipped");
        return failed;
    }

    private static void Say(string text) => Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:HH:mm:ss} {text}"));
}
