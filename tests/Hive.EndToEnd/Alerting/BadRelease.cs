using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Alerting;

/// <summary>One command changes several objects of the Deployment <c>shop/web</c>, and its program then crashes.</summary>
internal static class BadRelease
{
    /// <summary>The program. It works only with the good password, and logs a line that no receiver may get.</summary>
    public const string Script = "printenv PASSWORD | grep -q good && exec sleep 600; echo error: refused by ledger7; exit 1";

    /// <summary>Demands one alert with one change, and types its undo. Returns when the receiver has heard of the end.</summary>
    /// <param name="change">A pattern for the change that the alert names.</param>
    public static async Task ShipAndUndoAsync(TestCluster cluster, Func<Task> ship, string change)
    {
        await using var hook = new Hook();
        (await cluster.HiveAsync("alert", "add", "webhook", hook.Url)).Must();

        await ship();

        await Poll.UntilAsync(() => hook.Requests.Length > 0, "the receiver is told");
        JsonNode alert = Assert.Single(hook.Alerts);
        Assert.Matches(change, $"{alert["change"]}");
        Assert.Matches(@"^hive rollback --change \d+$", $"{alert["undo"]}");

        await PrintedCommand.RunAsync(cluster, $"{alert["undo"]}");

        (await cluster.KubectlAsync("rollout", "status", "deployment/web", "-n", "shop")).Must();
        await Poll.UntilAsync(() => hook.Requests.Length > 1, "the receiver is told of the end");
        string[] told = [.. hook.Alerts.Select(one => $"{one["status"]} {one["object"]}")];
        Assert.Equal(["firing deployment/web", "resolved deployment/web"], told);
        Assert.DoesNotContain("ledger7", string.Concat(hook.Requests), StringComparison.Ordinal);
        Assert.StartsWith("No trouble found", (await cluster.HiveAsync("why", "-n", "shop")).Must().Output, StringComparison.Ordinal);
    }
}
