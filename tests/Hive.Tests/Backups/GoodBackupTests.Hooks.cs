using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Backups;

public sealed partial class GoodBackupTests
{
    private const string Slow = "/api/v1/namespaces/slow";

    [Fact]
    public async Task Hanging_hook_holds_up_no_other_namespace_and_pushes_out_no_good_backup()
    {
        await hive.AddNamespaceAsync("slow");
        try
        {
            await EnableAsync("hooks");
            await AnnotateAsync("pods/db", """
                "hive.io/before-backup": "sleep 20000", "hive.io/after-backup": "echo $WHO >>/data/released",
                "hive.io/backup-container": "second", "hive.io/backup-timeout": "6h"
                """);
            byte[] rows = await hive.WriteRowsAsync();

            (await WhileHookHangsAsync(() => hive.MustAsync("backup", "cancel", "slow"))).MustFail("namespace slow was cancelled");
            Assert.Equal(rows, await hive.RestoreRowsAsync());
            (await WhileHookHangsAsync(() => PatchAsync("/hive/v1/settings", """{"backupNamespaceTime": "1s"}"""))).MustFail(
                "is stored, but is not good: on queen-1: slow/data: hive.io/before-backup of pod slow/db has failed: "
                + "the namespace slow has used up its 1s");
            Assert.Equal("second\nsecond\n", await File.ReadAllTextAsync(await hive.FileAsync("released", "slow")));
            await PatchAsync("/hive/v1/settings", """{"backupNamespaceTime": null}""");
            (await WhileHookHangsAsync(() => hive.MustAsync("backup", "cancel"))).MustFail("has failed: on queen-1: it was cancelled");
            (await WhileHookHangsAsync(() => AnnotateAsync("pods/db", "\"hive.io/before-backup\": null"))).MustFail("it was removed");
            await AnnotateAsync("pods/db", """ "hive.io/before-backup": "sleep 20000", "hive.io/backup-timeout": "1s" """);
            (await hive.RunAsync("backup", "now")).MustFail("it took more than 1 s");
            Assert.Equal(["1", "5"], await hive.ListAsync("number"));
            Assert.Equal((1, 5), (await MetricAsync("failed"), (await StatusAsync()).CheckedPart));

            await AnnotateAsync("persistentvolumeclaims/data", "\"hive.io/backup\": \"false\"");
            Assert.Contains("slow/data: left out: it has the annotation", await hive.MustAsync("backup", "now"), StringComparison.Ordinal);
            Assert.Equal(["1"], await hive.ListAsync("volumes"));
        }
        finally
        {
            await AnnotateAsync("persistentvolumeclaims/data", "\"hive.io/backup\": \"false\"");
        }
    }

    private Task AnnotateAsync(string path, string entries) =>
        PatchAsync($"{Slow}/{path}", $$"""{"metadata": {"annotations": { {{entries}} } } }""");

    private async Task<ToolResult> WhileHookHangsAsync(Func<Task> act)
    {
        Task<ToolResult> backup = hive.RunAsync("backup", "now");
        await hive.UntilStepAsync("running hive.io/before-backup of pod slow/db");
        await act();
        return await backup;
    }
}
