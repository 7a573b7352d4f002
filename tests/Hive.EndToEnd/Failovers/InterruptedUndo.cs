using System.Text.RegularExpressions;
using Hive.EndToEnd.Shop;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>A rollback with data ends between its objects and its files, because a quota refuses one object.</summary>
internal static partial class InterruptedUndo
{
    private static readonly string[] Rollback = ["rollback", "deployment/web", "configmap/note", "--with-data", "--yes"];

    public static async Task RunAsync(StandbyShop shop)
    {
        await shop.KubectlAsync(null, "create", "configmap", "note");
        await shop.KubectlAsync(null, "set", "env", "deployment/web", "SCHEMA=3");
        await shop.InDatabaseAsync("echo >/data/migrated");
        await shop.KubectlAsync(null, "delete", "configmap", "note");
        await shop.KubectlAsync(null, "create", "quota", "none", "--hard", "configmaps=0");
        await FailAsync(shop);
        await shop.KubectlAsync(null, "delete", "quota", "none");

        await shop.UntilToldAsync("standby-rollback");
        string refusal = await FailAsync(shop);
        Assert.Matches(Advice(), refusal);
        await shop.HiveAsync([.. Rollback, "--to", Advice().Match(refusal).Groups[1].Value]);

        Assert.Null((await shop.SettleAsync()).PendingRollback);
        Assert.DoesNotContain("SCHEMA", await shop.KubectlAsync(null, "get", "deployment/web", "-o", "yaml"), StringComparison.Ordinal);
        await shop.InDatabaseAsync("[ ! -e /data/migrated ]");
        await shop.KubectlAsync(null, "delete", "configmap", "note");
    }

    private static async Task<string> FailAsync(StandbyShop shop)
    {
        ToolResult result = await shop.Owner.TypeAsync([.. Rollback, "-n", Owner.Namespace]);
        Assert.NotEqual(0, result.ExitCode);
        return result.Error;
    }

    [GeneratedRegex(@"repeat that command with --to (\d+)")]
    private static partial Regex Advice();
}
