using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;

namespace Hive.Commands.Nodes;

/// <summary><c>hive node keep</c>: decides which of two machines has the name of a node.</summary>
internal static class NodeKeepCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "Name of the node" };
        var address = new Argument<string>("address") { Description = "IP address of the machine that gets the name" };
        var command = new Command("keep",
            "Decide between two machines that claim one node. The other one stops its pods. If it reaches no queen, switch it off first")
        {
            name,
            address,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed,
            context => RunAsync(context.Client, parsed.GetValue(name) ?? "", parsed.GetValue(address) ?? "", cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(KubernetesClient client, string name, string given, CancellationToken cancellation)
    {
        if (!IPAddress.TryParse(given, out IPAddress? parsed)) throw new UsageException($"\"{given}\" is not an IP address");
        string address = parsed.ToString(), path = $"/api/v1/nodes/{Uri.EscapeDataString(name)}";
        ApiAnswer answer = await client.GetAsync(path, cancellation);
        if (!answer.Ok) return CommandContext.Complain(answer, "");
        Node node = HiveJson.Read<Node>(System.Text.Encoding.UTF8.GetBytes($"{answer.Body}")).Value!;
        // A mistyped address would stop the pods of a working machine.
        bool isSilent = node.Status.Conditions.Find(NodeConditionType.Ready)?.Status == ConditionStatus.Unknown;
        if (!NodeDispute.IsClaimedBy(node, address) && !isSilent)
        {
            throw new UsageException($"no machine at {address} claims node {name}; `hive status` names the machines");
        }
        var metadata = new JsonObject { ["annotations"] = new JsonObject { [NodeDispute.ChoiceAnnotation] = address } };
        answer = await client.PatchAsync(path, new JsonObject { ["metadata"] = metadata }, KubernetesClient.MergePatch, cancellation);
        if (!answer.Ok) return CommandContext.Complain(answer, name);
        Console.WriteLine($"The name {name} goes to the machine at {address}. Stop Hive on the other one. It keeps the files of its pods.");
        return 0;
    }
}
