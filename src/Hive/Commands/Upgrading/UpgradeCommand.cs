using System.CommandLine;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;
using Hive.Upgrades;

namespace Hive.Commands.Upgrading;

/// <summary><c>hive upgrade FILE...</c>: gives all installed machines a new program, one after the other.</summary>
internal static class UpgradeCommand
{
    private static readonly Argument<string[]> Files = new("file")
    {
        Description = "The new executable, one for each architecture",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask" };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show the plan" };
    private static readonly Option<bool> Abandon = new("--abandon") { Description = "End an unfinished upgrade where it is" };
    private static readonly Option<string[]> Skip = new("--skip") { Description = "Leave out the machine of this queen or drone" };
    private static readonly Option<string[]> Ignore = new("--ignore")
    {
        Description = "A check that the new program may fail, as a stopped upgrade names it, or namespace/NAME",
    };

    private static readonly Option<string?> Snapshots = new("--snapshot-folder")
    {
        Description = "Save a snapshot there as the backup (default: the cluster's repository, otherwise the current folder)",
    };
    private static readonly Option<string> Steady = new("--steady")
    {
        Description = "How long each machine must stay healthy",
        DefaultValueFactory = _ => "30s",
    };
    private static readonly Option<string> Timeout = new("--timeout")
    {
        Description = "After this time, a machine that is not healthy goes back",
        DefaultValueFactory = _ => "3m",
    };

    public static Command Create()
    {
        var command = new Command("upgrade", "Upgrade all installed machines, one at a time. Run it again to continue")
        {
            Files, Yes, DryRun, Skip, Ignore, Snapshots, Steady, Timeout, Abandon,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            var queens = new UpgradeClient(context.Client, cancellation);
            if (!parsed.GetValue(Abandon)) return await RunAsync(parsed, context, queens, cancellation);
            Option[] others = [DryRun, Skip, Ignore, Snapshots, Steady, Timeout];
            bool hasMore = parsed.GetValue(Files) is [_, ..] || others.Any(option => parsed.GetResult(option) is { Implicit: false });
            return hasMore ? throw new UsageException("--abandon takes no file and no other option") : await AbandonAsync(queens);
        }));
        return command;
    }

    private static async Task<int> RunAsync(
        ParseResult parsed, CommandContext context, UpgradeClient queens, CancellationToken cancellation)
    {
        var programs = new GivenPrograms(parsed.GetValue(Files) ?? []);
        TimeSpan steady = DurationText.ReadTimeout(parsed, Steady), timeout = DurationText.ReadTimeout(parsed, Timeout);
        var wish = new UpgradeWish(programs.All, parsed.GetValue(Skip) ?? [], new(steady, timeout))
        {
            Ignored = IgnoredOf(parsed),
        };
        var progress = new UpgradeProgress(queens, new ServingWorkloads(context.Client, cancellation), cancellation);
        if (parsed.GetValue(DryRun) && await queens.ReadAsync() is { Record.Phase: UpgradePhase.Running } running)
        {
            UpgradePlanText.Print(running);
            return 0;
        }
        UpgradeView view = await queens.PlanAsync(wish);
        UpgradeRecord record = view.Record!;
        if (record.Phase == UpgradePhase.Running)
        {
            UpgradePlanText.Print(view);
            await programs.SendAsync(context.Settings, cancellation);
            return await progress.FollowAsync(record);
        }
        bool isStarted = false;
        try
        {
            if (!Review(await progress.SurveyAsync(record), programs) || parsed.GetValue(DryRun)) return 0;
            if (!parsed.GetValue(Yes) && !Confirmation.Ask("Upgrade these machines?", "nothing was changed")) return CommandContext.Failed;
            await programs.SendAsync(context.Settings, cancellation);
            string backup = await UpgradeBackup.MakeAsync(context, parsed.GetValue(Snapshots), record.Attempt, cancellation);
            await queens.StepAsync(record, "start", backup);
            isStarted = true;
        }
        finally
        {
            if (!isStarted) await queens.WithdrawAsync(record);
        }
        return await progress.FollowAsync(record);
    }

    /// <summary>Prints the plan. Returns false if there is nothing to do.</summary>
    private static bool Review(UpgradeView view, GivenPrograms programs)
    {
        UpgradeRecord record = view.Record!;
        UpgradePlanText.Print(view);
        string[] obstacles = [.. UpgradePlanner.Obstacles(record, view.Members)];
        foreach (string obstacle in obstacles) Console.Error.WriteLine(TerminalText.Line(obstacle));
        if (obstacles.Length > 0) throw new UpgradeException("nothing was changed. Mend these machines, or add --skip NAME for each");
        bool isDone = record.Machines.All(one => record.IsUpgraded(one.Report) || record.Skips(one.Report.Members[0]));
        if (!isDone || record.IsUnfinished()) return true;
        programs.RefuseLaunchers();
        Console.WriteLine("There is nothing to upgrade.");
        return false;
    }

    private static async Task<int> AbandonAsync(UpgradeClient queens)
    {
        if ((await queens.ReadAsync()).Record is not { Phase: not UpgradePhase.Ended } record)
        {
            Console.WriteLine("No upgrade is unfinished.");
            return 0;
        }
        await queens.StepAsync(record, "abandon");
        Console.WriteLine("The upgrade is abandoned. A machine on trial finishes that; the others keep their programs.");
        return 0;
    }

    private static string[] IgnoredOf(ParseResult parsed)
    {
        string[] entries = parsed.GetValue(Ignore) ?? [];
        string? wrong = entries.FirstOrDefault(entry => entry.Split('/') is not [{ Length: > 0 }, { Length: > 0 }, ..]);
        return wrong is null ? entries : throw new UsageException($"--ignore needs a check's name or namespace/NAME, not \"{wrong}\"");
    }
}
