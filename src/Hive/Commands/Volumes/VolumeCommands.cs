using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Commands.Operations;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Operations;
using Hive.Terminal;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Volumes;

/// <summary><c>hive volume</c>: the data of the storage class <c>local</c>.</summary>
internal static class VolumeCommands
{
    public static readonly Argument<string> Claim = new("claim") { Description = "Name of the PersistentVolumeClaim" };

    private static readonly Argument<string> Unused = new("name") { Description = "A claim or a volume, as `hive volume list` shows it" };

    public static Command Create() => new("volume", "Work with the data of the storage classes local and standby")
    {
        List(), Move(), Restore(), Remove(), ArchiveCommands.Load(), ArchiveCommands.Save(),
        StandbyCommands.Class(), StandbyCommands.Failover(), StandbyCommands.Snapshots(), StandbyCommands.Rollback(),
    };

    private static Command List()
    {
        var form = new Option<OutputForm>("--output", "-o") { Description = "table, wide, json, yaml or name" };
        var command = new Command("list", "Show the volumes of all namespaces, the deleted ones, and folders that were left behind")
        {
            CommandContext.Namespace, form,
        };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async context =>
        {
            string? space = parsed.GetValue(CommandContext.Namespace);
            VolumeRow[] rows = [.. (await new VolumeInventory(context.Client, cancellation).ReadAsync(ConsoleReporter.Instance.Warn))
                .Where(row => space is null || row.Namespace == space)];
            foreach (string warning in rows.Select(row => row.Warning).OfType<string>()) ConsoleReporter.Instance.Warn(warning);
            if (Output.TryWrite(parsed.GetValue(form), new JsonArray([.. rows.Select(row => row.ToJson())]))) return;
            if (parsed.GetValue(form) == OutputForm.Name) Array.ForEach(rows, row => Console.WriteLine(row.Folder));
            else if (rows.Length == 0) await Console.Error.WriteLineAsync("No volumes of the class local were found.");
            else if (rows.Any(row => row.Standby is not null))
            {
                string[][] cells = [.. rows.Select(row => row.Cells().Append(row.StandbyCell()).ToArray())];
                Output.Columns(Console.Out, [.. VolumeRow.Header, "STANDBY"], [.. cells]);
            }
            else Output.Columns(Console.Out, VolumeRow.Header, [.. rows.Select(row => row.Cells())]);
        }));
        return command;
    }

    private static Command Move()
    {
        var to = new Option<string?>("--to", "--node") { Description = "The node that gets the volume" };
        var cancel = new Option<bool>("--cancel") { Description = "End an interrupted move, and leave the volume where it is" };
        var command = new Command("move", "Move a claim's data to another node. Its pods are stopped, and then start there")
        {
            Claim, CommandContext.Namespace, to, cancel,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string? node = parsed.GetValue(to);
            if (parsed.GetValue(cancel) == node is not null) throw new UsageException("give either --to NODE or --cancel");
            BoundClaim bound = await AskAsync(context, parsed, (_, claim) => claim, cancellation);
            var request = new OperationRequest(MoveOf(bound, node), Cancels: node is null);
            return await new OperationFollower(context.Client, cancellation).RunAsync(request);
        }));
        return command;
    }

    /// <param name="node">Null stands for the target of the move that is under way.</param>
    private static Workflow MoveOf(BoundClaim bound, string? node)
    {
        (string space, string name) = (bound.Claim.Namespace, bound.Claim.Name);
        string? marked = VolumeMove.TargetOf(bound.Volume);
        node ??= marked ?? bound.Standby?.Target ?? throw new VolumeFailure($"{name} is not being moved");
        return bound.Standby is not null && marked is null ? new StandbyMove(space, name, node) : new ClaimMove(space, name, node);
    }

    private static Command Restore()
    {
        var other = new Option<string?>("--as") { Description = "Name of the new claim (default: that of the deleted one)" };
        var node = new Option<string?>("--node") { Description = "The node of the folder, if several have one of that name" };
        var command = new Command("restore", "Bring a deleted volume, or a folder that is left behind, back with a claim")
        {
            Unused, CommandContext.Namespace, other, node,
        };
        command.SetAction((parsed, cancellation) => RunAsync(parsed, async context =>
        {
            bool isSpaceChosen = parsed.GetValue(CommandContext.Namespace) is not null;
            var claim = await new DeletedVolumes(context.Client, cancellation).RestoreAsync(
                parsed.GetValue(Unused)!, context.NamespaceOf(parsed), isSpaceChosen, parsed.GetValue(other), parsed.GetValue(node),
                ConsoleReporter.Instance);
            Console.WriteLine($"the claim {claim.Name} in {claim.Namespace} has the data of {claim.Spec.VolumeName}");
        }));
        return command;
    }

    private static Command Remove()
    {
        var node = new Option<string?>("--node") { Description = "The node, if several have a folder of this name" };
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only show what would be removed" };
        var command = new Command("remove", "Free the space of a deleted volume, or of a folder that was left behind, now")
        {
            Unused, CommandContext.Namespace, node, yes, dryRun,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            VolumeRow[] rows = await new VolumeInventory(context.Client, cancellation).ReadAsync(ConsoleReporter.Instance.Warn);
            VolumeRow row = VolumeRow.ToRemove(rows, parsed.GetValue(Unused)!, context.NamespaceOf(parsed), parsed.GetValue(node));
            Output.Columns(Console.Out, VolumeRow.Header, [row.Cells()]);
            if (parsed.GetValue(dryRun)) return 0;
            if (!parsed.GetValue(yes) && !Confirmation.Ask("Remove its data for ever?", "nothing was removed"))
            {
                return CommandContext.Misused;
            }
            await new FolderRelease(context.Client, ConsoleReporter.Instance, cancellation).WaitAsync(row);
            if (row.Deleted is { } deleted) await new DeletedVolumes(context.Client, cancellation).RemoveAsync(deleted);
            else await new NodeFolder(context.Client, row.Node, row.Folder).RemoveAsync(cancellation);
            Console.WriteLine($"{row.Folder} is removed from {row.Node}");
            return 0;
        }));
        return command;
    }

    /// <summary>Evaluates a function of the claim that the command names.</summary>
    public static Task<T> AskAsync<T>(
        CommandContext context, ParseResult parsed, Func<Facts, BoundClaim, T> decide, CancellationToken cancellation)
    {
        (string space, string name) = (context.NamespaceOf(parsed), parsed.GetRequiredValue(Claim));
        return LocalOperation.AskAsync(context.Client, facts => decide(facts, BoundClaim.Get(facts, space, name)), cancellation);
    }

    public static Task<int> RunAsync(ParseResult parsed, Func<CommandContext, Task> work) =>
        CommandContext.RunAsync(parsed, async context =>
        {
            await work(context);
            return 0;
        });
}
