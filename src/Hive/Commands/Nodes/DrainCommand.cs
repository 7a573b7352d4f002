using System.CommandLine;
using Hive.Client.Kubernetes;
using Hive.Commands.Operations;
using Hive.Configuration;
using Hive.Context;
using Hive.Operations;
using Hive.Terminal;

namespace Hive.Commands.Nodes;

/// <summary><c>hive node drain</c>: cordons a node, and evicts its pods within their disruption budgets.</summary>
internal static class DrainCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "Name of the node" };
        var force = new Option<bool>("--force") { Description = "Also evict pods that no controller brings back" };
        var files = new Option<bool>("--delete-emptydir-data") { Description = "Also evict pods that lose the files of an emptyDir" };
        var timeout = new Option<string>("--timeout")
        {
            Description = "The longest time to wait until its pods are gone",
            DefaultValueFactory = _ => "10m",
        };
        var command = new Command("drain",
            "Cordon a node, and evict its pods within their disruption budgets. Static pods and those of DaemonSets stay")
        {
            name,
            force,
            files,
            timeout,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            long seconds = (long)DurationText.ReadTimeout(parsed, timeout).TotalSeconds;
            if (seconds < 1) throw new UsageException("--timeout must be at least 1 second");
            var drain = new NodeDrain(parsed.GetRequiredValue(name), parsed.GetValue(force), parsed.GetValue(files), seconds);

            // A wrong name or a missing right gets the server's own error, as from kubectl.
            ApiAnswer cordon = await CordonCommands.SetAsync(context.Client, drain.Node, isClosed: true, cancellation);
            if (!cordon.Ok) return CommandContext.Complain(cordon, "");
            return await new OperationFollower(context.Client, cancellation).RunAsync(drain);
        }));
        return command;
    }
}
