using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Commands.Operations;
using Hive.Context;
using Hive.Objects;
using Hive.Operations;
using Hive.Terminal;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Volumes;

/// <summary>The commands of <c>hive volume</c> for the class <c>standby</c>.</summary>
internal static class StandbyCommands
{
    /// <summary>The leader usually notes a rollout within a second.</summary>
    private static readonly TimeSpan NoteTimeout = TimeSpan.FromSeconds(5);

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
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context =>
        {
            bool toStandby = parsed.GetValue(kind) == StandbyStorage.ClassName;
            if (toStandby) ConsoleReporter.Instance.Warn(StandbyStorage.Caveat);
            var change = new ClassChange(context.NamespaceOf(parsed), parsed.GetRequiredValue(VolumeCommands.Claim), toStandby);
            return new OperationFollower(context.Client, cancellation).RunAsync(change);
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
            StandbyConsent Plan(Facts _, BoundClaim bound) =>
                new(bound.Claim.Namespace, bound.Claim.Name, StandbyConsent.FindOffer(bound, parsed.GetValue(to)));

            StandbyConsent consent = await VolumeCommands.AskAsync(context, parsed, Plan, cancellation);
            Console.WriteLine(TerminalText.Line(consent.Shown.Text));
            const string Question = "Go on with that copy, also for the other claims of its pods?";
            return await ConfirmAsync(context, parsed, Question, consent, cancellation);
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
            var (record, snapshots) = await VolumeCommands.AskAsync(
                context, parsed, (facts, bound) => (bound.DemandStandby(), RollbackPlan.ListSnapshots(facts, bound)), cancellation);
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
            (string space, string claim) = (context.NamespaceOf(parsed), parsed.GetRequiredValue(VolumeCommands.Claim));
            RollbackPlan plan = await PlanRollbackAsync(context, space, claim, (moment, named), cancellation);
            Show(plan);
            return await ConfirmAsync(context, parsed, "Take the files back?", new FileRollback(space, [plan.Goal]), cancellation);
        }));
        return command;
    }

    /// <param name="goal">A named snapshot goes before the moment.</param>
    public static async Task<RollbackPlan> PlanRollbackAsync(
        CommandContext context, string space, string claim, (Moment Moment, SnapshotId? Named) goal, CancellationToken cancellation)
    {
        Task<T> AskAsync<T>(Func<Facts, BoundClaim, T> decide) =>
            LocalOperation.AskAsync(context.Client, facts => decide(facts, BoundClaim.Get(facts, space, claim)), cancellation);

        // A script may undo a rollout before the leader has made its snapshot an undo point.
        long began = TimeProvider.System.GetTimestamp();
        async Task<bool> IsNotedAsync()
        {
            bool isAwaited = await AskAsync((_, bound) => bound.DemandStandby().Prepared?.Revision <= goal.Moment.Revision);
            return !isAwaited || TimeProvider.System.GetElapsedTime(began) > NoteTimeout;
        }

        await new VolumeObjects(context.Client, cancellation).UntilAsync(IsNotedAsync, TimeSpan.MaxValue, "");
        return await AskAsync((facts, bound) => RollbackPlan.Of(facts, bound, goal.Moment, goal.Named));
    }

    public static void Show(RollbackPlan plan)
    {
        string time = MomentText.Show(plan.Goal.Snapshot.Taken.ToDateTimeOffset(), seconds: true);
        Console.WriteLine($"~ claim {plan.Goal.Claim}: its pods restart with the files of {time}. "
            + "Later writes go to a snapshot, which stays for ten rollbacks while the node has room");
        foreach (string partner in plan.Partners)
        {
            Console.WriteLine($"~ claim {partner}: goes back to the same moment, because it shares a pod with {plan.Goal.Claim}");
        }
    }

    private static string CauseOf(SnapshotId snapshot, StandbyRecord record) =>
        record.UndoPoints.FirstOrDefault(point => point.Snapshot == snapshot) switch
        {
            null => "-",
            { Until: 0 } => "a rollback or restore",
            var point => $"a rollout, by revision {point.Until}",
        };

    private static async Task<int> ConfirmAsync(
        CommandContext context, ParseResult parsed, string question, Workflow workflow, CancellationToken cancellation)
    {
        if (parsed.GetValue(DryRun)) return 0;
        if (!parsed.GetValue(Yes) && !Confirmation.Ask(question, "nothing was changed")) return CommandContext.Misused;
        return await new OperationFollower(context.Client, cancellation).RunAsync(workflow);
    }
}
