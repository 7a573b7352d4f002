using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Volumes;

/// <summary>The commands of <c>hive volume</c> for the class <c>standby</c>.</summary>
internal static class StandbyCommands
{
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask" };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what would be lost" };

    public static Command Class()
    {
        var kind = new Argument<string>("class") { Description = "local, or standby, which copies asynchronously to a second node" };
        kind.AcceptOnlyFromAmong(LocalStorage.ClassName, StandbyStorage.ClassName);
        var command = new Command("class", "Change the storage class of a claim. Its pods stop while the node copies the files")
        {
            VolumeCommands.Claim, kind, CommandContext.Namespace,
        };
        command.SetAction((parsed, cancellation) => VolumeCommands.RunAsync(parsed, context =>
        {
            var change = new ClassChange(ClaimOf(context, parsed, cancellation));
            return parsed.GetValue(kind) == LocalStorage.ClassName ? change.ToLocalAsync() : change.ToStandbyAsync();
        }));
        return command;
    }

    public static Command Failover()
    {
        var to = new Option<string?>("--to", "--node") { Description = "Go on only if this node has the newest copy" };
        var command = new Command("failover", "Start a waiting claim of the class standby on its copy, and accept what that lacks")
        {
            VolumeCommands.Claim, CommandContext.Namespace, to, Yes, DryRun,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            var move = new StandbyMove(ClaimOf(context, parsed, cancellation));
            StandbyProblem problem = await move.FindOfferAsync(parsed.GetValue(to));
            Console.WriteLine(TerminalText.Line(problem.Text));
            const string Question = "Go on with that copy, also for the other claims of its pods?";
            return await ConfirmAsync(parsed, Question, () => move.AcceptAsync(problem));
        }));
        return command;
    }

    public static Command Snapshots()
    {
        var form = new Option<OutputForm>("--output", "-o") { Description = "table, wide, json, yaml or name" };
        var command = new Command("snapshots", "Show the snapshots of a claim of the class standby")
        {
            VolumeCommands.Claim, CommandContext.Namespace, form,
        };
        command.SetAction((parsed, cancellation) => VolumeCommands.RunAsync(parsed, async context =>
        {
            var (record, snapshots) = await DataRollback.ListAsync(ClaimOf(context, parsed, cancellation));
            string[][] rows = [.. snapshots.Select(snapshot => new[] { $"{snapshot}", $"{snapshot.Taken}", CauseOf(snapshot, record) })];
            JsonNode[] items = [.. rows.Select(row => new JsonObject { ["name"] = row[0], ["taken"] = row[1], ["before"] = row[2] })];
            if (Output.TryWrite(parsed.GetValue(form), new JsonArray(items))) return;
            if (parsed.GetValue(form) == OutputForm.Name) Array.ForEach(rows, row => Console.WriteLine(row[0]));
            else Output.Columns(Console.Out, ["NAME", "TAKEN", "BEFORE"], [.. rows]);
        }));
        return command;
    }

    public static Command Rollback()
    {
        var to = new Option<string>("--to") { Description = $"The name of a snapshot, or {MomentText.Forms}", Required = true };
        var command = new Command("rollback", "Take the files of a claim of the class standby back to a snapshot. Its pods restart")
        {
            VolumeCommands.Claim, CommandContext.Namespace, to, Yes, DryRun,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string goal = parsed.GetRequiredValue(to);

            // A date also has three numbers.
            SnapshotId? named = goal.Length > "2000-01-01".Length ? SnapshotId.Parse(goal) : null;
            Moment moment = named is null ? MomentText.Parse(goal) : default;
            DataRollback rollback = await DataRollback.PlanAsync(ClaimOf(context, parsed, cancellation), moment, named);
            Show(rollback);
            return await ConfirmAsync(parsed, "Take the files back?", rollback.RunAsync);
        }));
        return command;
    }

    public static void Show(DataRollback rollback)
    {
        string time = MomentText.Show(rollback.Goal.Taken.ToDateTimeOffset(), seconds: true);
        Console.WriteLine($"~ claim {rollback.Claim.Name}: its pods restart with the files of {time}. "
            + "Later writes go to a snapshot, which stays for ten rollbacks while the node has room");
        foreach (string partner in rollback.Partners)
        {
            Console.WriteLine($"~ claim {partner}: goes back to the same moment, because it shares a pod with {rollback.Claim.Name}");
        }
    }

    public static StandbyClaim ClaimOf(CommandContext context, ParseResult parsed, CancellationToken cancellation) => new(
        context.Client, context.NamespaceOf(parsed), parsed.GetRequiredValue(VolumeCommands.Claim), ConsoleReporter.Instance, cancellation);

    private static string CauseOf(SnapshotId snapshot, StandbyRecord record) =>
        record.UndoPoints.FirstOrDefault(point => point.Snapshot == snapshot) switch
        {
            null => "-",
            { Until: 0 } => "a rollback or restore",
            var point => $"a rollout, by revision {point.Until}",
        };

    private static async Task<int> ConfirmAsync(ParseResult parsed, string question, Func<Task> work)
    {
        if (parsed.GetValue(DryRun)) return 0;
        if (!parsed.GetValue(Yes) && !Confirmation.Ask(question, "nothing was changed")) return CommandContext.Misused;
        await work();
        return 0;
    }
}
