using System.CommandLine;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;

namespace Hive.Commands.Images;

/// <summary><c>hive image remove NAME</c>.</summary>
internal static class ImageRemoveCommand
{
    private const int MostUsers = 5;

    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "A pushed image, such as shop:3" };
        var command = new Command("remove", "Delete all versions of a pushed image that no workload uses. This cannot be undone") { name };
        command.SetAction((parsed, cancellation) =>
            CommandContext.RunAsync(parsed, context => RunAsync(context.Client, parsed.GetRequiredValue(name), cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(KubernetesClient client, string name, CancellationToken cancellation)
    {
        var inventory = new ImageInventory(client);
        List<ListedImage> images = await inventory.ReadAsync(cancellation);
        ListedImage? image = images.Find(one => PushedImages.RecordName(one.Name) == PushedImages.RecordName(name));
        if (image is null) return Fail($"no image {name} was pushed; `hive image list` shows the pushed ones");
        if (image.Users.Length > 0)
        {
            return Fail($"{name} is used by {TableCells.Limited(image.Users, MostUsers)}; change or delete these first");
        }
        foreach (string user in image.FormerUsers)
        {
            ConsoleReporter.Instance.Warn($"an earlier revision of {user} names {name}; push it again before a rollback to that revision");
        }
        bool isGone = true;
        foreach (Node node in await inventory.ListAsync<Node>(cancellation))
        {
            ApiAnswer answer = await client.DeleteAsync(ImageCommands.PathOf(node.Name, image.Name), null, cancellation);
            if (answer.Ok) Console.WriteLine($"{node.Name} no longer has the image");
            else CommandContext.Complain(answer, node.Name);
            isGone &= answer.Ok;
        }
        return isGone ? 0 : Fail("some nodes may still have the image; run this command again when they answer");
    }

    private static int Fail(string message)
    {
        Output.Error(message);
        return CommandContext.Failed;
    }
}
