using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Objects;
using Hive.Operations;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Operations;

/// <summary><c>hive operation</c>: the long work that the leader carries out.</summary>
internal static class OperationCommands
{
    private static readonly Argument<string> Id = new("id") { Description = "The number that `hive operation list` shows" };

    public static Command Create() => new("operation", "See, follow or cancel drains, moves, rollbacks and restores")
    {
        List(),
        Follow(),
        Cancel(),
    };

    private static Command List()
    {
        var form = new Option<OutputForm>("--output", "-o") { Description = "table, wide, json, yaml or name" };
        var command = new Command("list", "Show the operations that run, and the latest that have ended within a day") { form };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            ApiAnswer answer = await context.Client.GetAsync(OperationRequest.Path, cancellation);
            if (answer.Code == OperationRefusal.NotFound) throw new VolumeFailure("this queen has an earlier release; upgrade it");
            Print(OperationJson.ReadAnswer<OperationList>(VolumeObjects.Demand(answer)).Items, parsed.GetValue(form));
            return 0;
        }));
        return command;
    }

    private static Command Follow()
    {
        var command = new Command("follow", "Print the progress of an operation until it ends. Exits with 1 unless it is done") { Id };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            ApiAnswer answer = await context.Client.GetAsync(OperationFollower.PathOf(parsed.GetRequiredValue(Id)), cancellation);
            var follower = new OperationFollower(context.Client, cancellation);
            return OperationFollower.CodeOf(await follower.FollowAsync(ViewOf(answer), hasPatience: true), cancels: false);
        }));
        return command;
    }

    private static Command Cancel()
    {
        var command = new Command("cancel", "End an operation. Waiting pods start again, unless their claim has no data yet") { Id };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string id = parsed.GetRequiredValue(Id);
            OperationView view = ViewOf(await context.Client.DeleteAsync(OperationFollower.PathOf(id), null, cancellation));
            OperationView last = await new OperationFollower(context.Client, cancellation).FollowAsync(view, hasPatience: false);
            if (last.State != OperationState.Cancelled) return CommandContext.Failed;
            Console.WriteLine($"operation {id} is cancelled");
            return 0;
        }));
        return command;
    }

    private static OperationView ViewOf(ApiAnswer answer) => OperationJson.ReadAnswer<OperationView>(VolumeObjects.Demand(answer));

    private static void Print(IReadOnlyList<OperationView> operations, OutputForm form)
    {
        if (Output.TryWrite(form, new JsonArray([.. operations.Select(OperationJson.ToNode)]))) return;
        if (form == OutputForm.Name)
        {
            foreach (OperationView operation in operations) Console.WriteLine(operation.Id);
        }
        else if (operations.Count == 0) Console.Error.WriteLine("No operations were found.");
        else Output.Columns(Console.Out, ["ID", "STATE", "AGE", "USER", "WORK", "WAITS FOR"], [.. operations.Select(CellsOf)]);
    }

    private static string[] CellsOf(OperationView one) =>
        [one.Id, $"{one.State}", HumanTime.Short(one.AgeSeconds), one.Creator, one.Title, one.Reason ?? "-"];
}
