using System.Text.RegularExpressions;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Shop.Steps;

/// <summary>The steps that change the web tier's version.</summary>
internal static partial class Shipping
{
    public static async Task GoodAsync(Owner owner, string? tag)
    {
        (string Tag, int Version) release = await owner.PushAsync(tag);
        (await owner.RollOutAsync(release.Tag)).Must();
        owner.Release = release;
    }

    /// <summary>The rollout must fail and name the cause. The owner then types the undo that <c>hive why</c> prints.</summary>
    public static async Task BrokenAsync(Owner owner, string? tag)
    {
        (string pushed, _) = await owner.PushAsync(tag, isBroken: true);
        (await owner.RollOutAsync(pushed)).MustFail("");

        ToolResult why = await owner.TypeAsync("why", "-n", Owner.Namespace);
        string cause = tag is null ? $"to shop:{pushed}" : $"hive-admin pushed shop:{tag}";
        Match undo = UndoCommand().Match(why.Output);
        Assert.True(why.Output.Contains(cause, StringComparison.Ordinal) && undo.Success, $"`why` lacks \"{cause}\" or an undo: {why.All}");
        if (tag is not null)
        {
            ToolResult ofWorkload = await owner.TypeAsync("rollback", "deployment/web", "-n", Owner.Namespace, "--dry-run");
            Assert.Contains(undo.Value.Trim(), ofWorkload.Error, StringComparison.Ordinal);
        }
        (await owner.TypeAsync([.. undo.Value.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--yes"])).Must();
    }

    public static async Task WhileAwayAsync(Owner owner, Machine machine)
    {
        await machine.SufferAsync(Trouble.DroneKilled, async () =>
        {
            await Upkeep.UntilMissedAsync(owner, machine);
            owner.Release = await owner.PushAsync(owner.Release.Tag);
        });
        await Wait.UntilAsync(owner.Rack.View.NodesProblemAsync, default);
        (await owner.RestartAsync("web")).Must();
    }

    public static async Task RollBackAsync(Owner owner)
    {
        (string Tag, int Version) before = owner.Release;
        await GoodAsync(owner, tag: null);
        (await owner.TypeAsync("rollback", "deployment/web", "-n", Owner.Namespace, "--yes", "--wait")).Must();
        owner.Release = before;
    }

    [GeneratedRegex("(?<=hive )rollback [^&\n]+")]
    private static partial Regex UndoCommand();
}
