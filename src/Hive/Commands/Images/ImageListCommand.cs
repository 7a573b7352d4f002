using System.CommandLine;
using System.Globalization;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;

namespace Hive.Commands.Images;

/// <summary><c>hive image list</c>.</summary>
internal static class ImageListCommand
{
    private const string Unknown = "-";
    private const int MostUsers = 3;

    public static Command Create()
    {
        var command = new Command("list", "List the pushed images, with their versions and the workloads that use them");
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            List<ListedImage> images = await new ImageInventory(context.Client).ReadAsync(cancellation);
            Output.Columns(Console.Out, ["IMAGE", "VERSION", "SIZE", "NODES", "PUSHED", "BY", "USED-BY"], [.. images.Select(RowOf)]);
            return 0;
        }));
        return command;
    }

    private static string[] RowOf(ListedImage image) =>
    [
        image.Name,
        image.Record is { } record ? PushedImages.VersionOf(record) : Unknown,
        string.Create(CultureInfo.InvariantCulture, $"{image.Bytes / (double)(1 << 20):0.0}Mi"),
        image.Nodes.Length.ToString(CultureInfo.InvariantCulture),
        image.Record?.Spec.PushedAt?.ToString() ?? Unknown,
        image.Record?.Spec.PushedBy ?? Unknown,
        UsersOf(image) is [_, ..] users ? TableCells.Limited(users, MostUsers) : Unknown,
    ];

    private static string[] UsersOf(ListedImage image) =>
        image.Users.Length > 0 ? image.Users : [.. image.FormerUsers.Select(user => $"{user}(rollback)")];
}
