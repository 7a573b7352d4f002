using System.CommandLine;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Commands.Operations;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Operations;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Backup;

/// <summary><c>hive backup restore node</c>: brings back the volumes of a machine or disk that is lost, and starts their pods.</summary>
internal static class NodeRestoreCommand
{
    private static readonly Argument<string> Name = new("node") { Description = "Name of the node. It may have been removed" };
    private static readonly Option<string?> To = new("--to", "--node")
    {
        Description = "The node that gets the volumes (default: for each pod, one that suits it and has room)",
    };
    private static readonly Option<bool> Empty = new("--empty") { Description = "Give claims that have no copy an empty volume" };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show the copies and their new nodes" };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask" };
    private static readonly Option<string> Timeout = new("--timeout")
    {
        Description = "How long to wait until the pods are ready",
        DefaultValueFactory = _ => "10m",
    };

    public static Command Create()
    {
        Command command = RepositoryOptions.WithRepository(new("node", "Restore the volumes of a lost machine or disk, with their pods")
        {
            Name, RepositoryOptions.Backup, To, Empty, DryRun, Yes, Timeout,
        });
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context => RunAsync(parsed, context, cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CommandContext context, CancellationToken cancellation)
    {
        TimeSpan patience = DurationText.ReadTimeout(parsed, Timeout);
        if (parsed.GetValue(CommandContext.Namespace) is not null)
        {
            throw new UsageException("a node is restored for all namespaces; leave -n out");
        }
        if (parsed.GetRequiredValue(Name).Length == 0) throw new UsageException("the name of the node is empty");
        var node = new LostNode(context.Client, parsed.GetRequiredValue(Name), cancellation);
        using Restic restic = await RepositoryOptions.OpenAsync(parsed, context.Client, cancellation);
        ChosenBackup backup = await ChosenBackup.ToRestoreAsync(
            restic, parsed.GetValue(RepositoryOptions.Backup), context.Settings.ReadOwnAuthority(), ConsoleReporter.Instance, cancellation);
        var planner = new NodeRestorePlanner(context.Client, backup, node, cancellation)
        {
            Target = parsed.GetValue(To),
            AllowsEmpty = parsed.GetValue(Empty),
        };
        NodeRestorePlan plan = await planner.PlanAsync();
        Print(plan, node.Name);
        if (parsed.GetValue(DryRun))
        {
            Console.WriteLine("Nothing was changed.");
            return plan.Refused.Count > 0 ? CommandContext.Failed : 0;
        }
        if (plan.Groups.Count > 0) Console.WriteLine("The pods will lack all that was written after these copies.");
        if (plan.Groups.Count > 0 && !parsed.GetValue(Yes) && !Ask(plan, node.Name)) return CommandContext.Misused;

        var follower = new OperationFollower(context.Client, cancellation) { Backups = new BackupSteps(context.Client, backup) };
        int code = await follower.RunAsync(plan.ToWorkflow(node.Name, backup, patience));
        if (code != 0 || plan.Groups.Count + plan.Restored.Count == 0) return code;
        Console.WriteLine(plan.Groups.Count > 0
            ? $"The volumes of {node.Name} are restored, and their pods are ready."
            : $"Nothing was loaded. The volumes of {node.Name} were restored earlier, and their pods are ready.");
        if (plan.NodeAnswers) return 0;
        Console.WriteLine("If the machine returns, its files stay there, and `hive why` names them.");
        bool isListed = await new VolumeObjects(context.Client, cancellation).FindAsync<Node>("", node.Name) is not null;
        if (isListed) Console.WriteLine($"If it will not, run {ShellCommand.Cite($"hive node remove {node.Name}")}.");
        return 0;
    }

    private static bool Ask(NodeRestorePlan plan, string node)
    {
        string question = plan.NodeAnswers ? $"Is the disk of {node} lost, and not only unmounted?" : $"Is {node} switched off?";
        return Confirmation.Ask(question, "nothing was restored");
    }

    private static void Print(NodeRestorePlan plan, string node)
    {
        ConsoleReporter reporter = ConsoleReporter.Instance;
        if (plan.Groups.Count > 0)
        {
            IReadOnlyList<string>[] rows = [.. plan.Groups.SelectMany(group => group.Volumes, RowOf)];
            Output.Columns(Console.Out, ["NAMESPACE", "CLAIM", "SIZE", "AGE", "TO"], rows);
        }
        foreach (Pod pod in plan.SavedPods)
        {
            reporter.Say($"+ pod/{pod.Name} in {pod.Namespace}: has no controller, and comes from the backup");
        }
        foreach (LostVolume lost in plan.Refused) reporter.Say($"! {lost.Name}: {lost.Obstacle}");
        IEnumerable<string?> doubts = plan.Groups.SelectMany(group => group.Volumes).Select(lost => lost.Copy?.Doubt());
        foreach (string warning in plan.Groups.Select(group => group.Warning).Concat(doubts).OfType<string>()) reporter.Warn(warning);
        if (plan.Intact.Count > 0)
        {
            reporter.Say($"{node} still has the volumes of {string.Join(", ", plan.Intact.Select(lost => lost.Name))}. "
                + "They stay; `hive backup restore claim --replace` takes one back to a backup.");
        }
        foreach (LostVolume earlier in plan.Restored.Except(plan.Intact))
        {
            reporter.Warn($"{earlier.Name} keeps what an earlier command gave it. `hive backup restore claim --replace` loads a copy now");
        }
        if (plan.Groups.Count + plan.Refused.Count == 0) reporter.Say($"No claim lacks a volume of {node}.");
    }

    private static string[] RowOf(RestoreGroup group, LostVolume lost)
    {
        (string space, string claim) = lost.Name;
        if (group.IsLoaded) return [space, claim, "loaded", "-", group.Node];
        if (lost.Copy is not { } copy) return [space, claim, "empty", "-", group.Node];
        long age = Math.Max(0, (long)(TimeProvider.System.GetUtcNow().UtcDateTime - copy.Time).TotalSeconds);
        return [space, claim, copy.IsEmpty ? "empty" : ByteSize.Text(copy.Bytes), HumanTime.Short(age), group.Node];
    }
}
