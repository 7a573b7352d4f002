using Hive.EndToEnd.Shop.Steps;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>The commands that an owner types.</summary>
internal static class VolumeWork
{
    private const string Sql = "psql --host=127.0.0.1 --username=shop --dbname=postgres -Atc";

    public static async Task DrainAsync(StandbyShop shop)
    {
        (await shop.Owner.TypeAsync("node", "drain", shop.Primary.Node)).Must();
        Assert.NotEqual(shop.Primary.Node, (await shop.UntilRecordAsync(_ => true)).Primary);
        await shop.UntilMovedAsync();
        (await shop.Owner.TypeAsync("node", "uncordon", shop.Primary.Node)).Must();
    }

    public static async Task MoveAsync(StandbyShop shop, Machine target)
    {
        await shop.HiveAsync("volume", "move", StandbyShop.Orders, "--to", target.Node);
        Assert.Equal(target.Node, (await shop.SettleAsync()).Primary);
        Assert.Matches($@"orders .* {target.Node} .* {shop.Standby.Node} \(\d+s old\)", await shop.HiveAsync("volume", "list"));
    }

    public static async Task ChangeClassAsync(StandbyShop shop)
    {
        await shop.NoteEndOfClassAsync();
        foreach (string kind in (string[])["local", "standby"])
        {
            await shop.HiveAsync("volume", "class", StandbyShop.Orders, kind);
            Assert.Equal(kind, $"{(await shop.GetAsync("persistentvolumeclaims/orders"))?["spec"]?["storageClassName"]}");
            await shop.UntilServingAsync();
        }
    }

    /// <summary>The standby is off during both changes of the class. It must keep its copy, and Hive must list it.</summary>
    public static async Task ChangeClassWithoutStandbyAsync(StandbyShop shop)
    {
        Machine away = shop.Standby;
        string volume = await shop.VolumeOfAsync(StandbyShop.Orders);
        string kept = Objects.StandbyStorage.KeptFolder(volume, (await shop.UntilProtectedAsync(StandbyShop.Orders)).Epoch);
        bool HasKeptFolder(string folder) => Directory.Exists(Path.Combine(folder, "claims", kept));
        bool HasImage(string folder) => File.Exists(Path.Combine(folder, "standby", volume, "image"));
        bool IsCopiedOut() => Directory.EnumerateDirectories(away.Root + away.Disk).Any(one => HasKeptFolder(one) && !HasImage(one));

        await away.SufferAsync(Trouble.PowerOff, async () =>
        {
            await Upkeep.UntilMissedAsync(shop.Owner, away);
            await ChangeClassAsync(shop);
            await shop.UntilProtectedAsync(StandbyShop.Orders);
        });
        await shop.SettleAsync();
        await shop.UntilAsync(() => Task.FromResult(IsCopiedOut() ? null : $"{away.Node} has no folder {kept}"));

        var row = Assert.Single(await shop.ListVolumesAsync(), one => $"{one["volume"]}" == kept);
        Assert.Equal((away.Node, "LeftBehind"), ($"{row["node"]}", $"{row["state"]}"));
    }

    /// <summary>The former standby remembers the end of the class, and then gets the volume as a plain folder.</summary>
    public static async Task ReturnToClassAsync(StandbyShop shop)
    {
        await shop.HiveAsync("volume", "class", StandbyShop.Orders, "local");
        await shop.HiveAsync("volume", "move", StandbyShop.Orders, "--to", shop.Standby.Node);
        await shop.UntilServingAsync();

        await shop.HiveAsync("volume", "class", StandbyShop.Orders, "standby");
        Assert.Equal(shop.Standby.Node, (await shop.UntilProtectedAsync(StandbyShop.Orders)).Primary);
        await shop.UntilServingAsync();
    }

    /// <summary>A new version of the web tier drops the table. One command undoes that, and the printed one undoes the undo.</summary>
    public static async Task UndoMigrationAsync(StandbyShop shop)
    {
        await shop.KubectlAsync(null, "set", "env", "deployment/web", "SCHEMA=2");
        await shop.InDatabaseAsync($"{Sql} 'drop table orders'");

        string undo = UndoIn(await shop.HiveAsync("rollback", "deployment/web", "--with-data", "--yes"));
        await shop.UntilServingAsync();
        Assert.DoesNotContain("SCHEMA", await shop.KubectlAsync(null, "get", "deployment/web", "-o", "yaml"), StringComparison.Ordinal);

        string redo = UndoIn(await shop.HiveAsync("volume", "rollback", StandbyShop.Orders, "--to", undo, "--yes"));
        await shop.UntilAsync(async () =>
        {
            string answer = (await shop.Visitor.NextAsync(1))[0].Text;
            return answer.Contains("does not exist", StringComparison.Ordinal) ? null : answer;
        });
        Assert.Contains(redo, await shop.HiveAsync("volume", "snapshots", StandbyShop.Orders), StringComparison.Ordinal);
        await shop.HiveAsync("volume", "rollback", StandbyShop.Orders, "--to", redo, "--yes");
    }

    /// <summary>Uses a further claim as one of the class <c>local</c> is used.</summary>
    public static async Task UseLikeLocalAsync(StandbyShop shop)
    {
        await shop.AddClaimAsync("notes");
        string written = await shop.RunWithAsync("notes", "echo first >/sub/note; busybox stat -c %g /data/sub/note", "{fsGroup: 7}");
        Assert.Equal("7", written);

        string archive = Path.Combine(shop.Owner.Share, $"{Guid.NewGuid():N}.tar");
        await shop.HiveAsync("volume", "save", "notes", archive);
        await shop.AddClaimAsync("loaded");
        await shop.HiveAsync("volume", "load", "loaded", archive);
        await shop.AddClaimAsync("cloned", ", dataSource: {kind: PersistentVolumeClaim, name: loaded}");
        Assert.Equal("first", await shop.RunWithAsync("cloned", "cat /sub/note"));
        await shop.KubectlAsync(null, "delete", "pvc", "loaded", "cloned");

        await Disasters.BackUpAndVerifyAsync(shop.Owner);
        await shop.KubectlAsync(null, "delete", "pvc", "notes");
        await shop.HiveAsync("undelete", "pvc", "notes");
        Assert.Equal("first", await shop.RunWithAsync("notes", "cat /sub/note; echo second >/sub/note"));

        await shop.HiveAsync("backup", "restore", "claim", "notes", "--replace");
        await shop.UntilProtectedAsync("notes");
        await shop.KubectlAsync(null, "patch", "pvc", "notes", "-p", """{"spec": {"resources": {"requests": {"storage": "32Mi"}}}}""");
        Assert.Equal("first", await shop.RunWithAsync("notes", "sleep 5; head -c 20000000 /dev/zero >/data/large; cat /sub/note"));
        await shop.KubectlAsync(null, "delete", "pvc", "notes");
    }

    private static string UndoIn(string output) =>
        output.Split('\n').Single(line => line.Contains("undo that: hive volume rollback orders", StringComparison.Ordinal)).Split(' ')[^1];
}
