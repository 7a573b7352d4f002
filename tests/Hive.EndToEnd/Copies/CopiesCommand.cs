using System.CommandLine;
using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit;

namespace Hive.EndToEnd.Copies;

/// <summary><c>./test copies</c>.</summary>
internal static class CopiesCommand
{
    private static readonly Option<int> Rounds = new("--rounds") { Description = "The number of copies", DefaultValueFactory = _ => 50 };
    private static readonly Option<int> Scale = new("--scale") { Description = "In steps of 15 MB", DefaultValueFactory = _ => 1 };
    private static readonly Option<Runtime> Engine = new("--runtime") { Description = "The runtime of all machines" };

    private static readonly Option<DirectoryInfo> PausesIn =
        new Option<DirectoryInfo>("--pauses-in") { Description = "Only measure pauses, with the volumes here" }.AcceptExistingOnly();

    public static async Task<int> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        var command = new RootCommand("Copies databases while they are written") { Rounds, Scale, Engine, PausesIn };
        command.SetAction(parsed =>
            parsed.GetValue(PausesIn) is null ? JudgeAsync(parsed, cancellation) : MeasureAsync(parsed, cancellation));
        // The machines must be switched off after an interruption, however long that takes.
        var settings = new InvocationConfiguration { ProcessTerminationTimeout = null };
        return await command.Parse(arguments).InvokeAsync(settings, cancellation);
    }

    private static async Task<int> JudgeAsync(ParseResult parsed, CancellationToken cancellation)
    {
        await using CopiesRun run = RunOf(parsed);
        await run.StartAsync(parsed.GetValue(Scale), volumesFolder: null, cancellation);
        int rounds = parsed.GetValue(Rounds);
        int sound = await run.RestoreBackupsAsync(rounds, cancellation);
        if (sound == rounds) await run.KillDroneDuringPauseAsync();
        Console.WriteLine($"{sound} passed, {rounds - sound} failed, 0 skipped");
        return sound == rounds ? 0 : 1;
    }

    private static async Task<int> MeasureAsync(ParseResult parsed, CancellationToken cancellation)
    {
        DirectoryInfo volumes = parsed.GetRequiredValue(PausesIn).CreateSubdirectory($"copies-{Guid.NewGuid():N}");
        try
        {
            await using CopiesRun run = RunOf(parsed);
            await run.StartAsync(parsed.GetValue(Scale), volumes.FullName, cancellation);
            await run.AllowLongPausesAsync();
            for (int round = 0; round < parsed.GetValue(Rounds) && !cancellation.IsCancellationRequested; round++)
            {
                await run.TellPauseAsync();
            }
            return 0;
        }
        finally
        {
            volumes.Delete(recursive: true);
        }
    }

    private static CopiesRun RunOf(ParseResult parsed)
    {
        Needs.Root();
        string logs = Path.Combine(Tool.Repository, "artifacts", "copies", $"{Environment.ProcessId}");
        Console.WriteLine($"logs are in {logs}");
        return new CopiesRun(new RackOptions(parsed.GetValue(Engine), Tool.Hive, logs, ("backupsKept", "1000")), Console.WriteLine);
    }
}
