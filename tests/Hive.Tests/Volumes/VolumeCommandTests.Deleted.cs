using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Volumes;

public sealed partial class VolumeCommandTests
{
    [Theory]
    [InlineData("restored", "volume", "restore")]
    [InlineData("undeleted", "undelete", "pvc")]
    public async Task Deleted_claim_gets_its_data_back(string claim, params string[] command)
    {
        await LoadAsync(claim);
        await DeleteClaimAsync(claim);

        (await Cluster.HiveAsync([.. command, claim])).Must();

        await Poll.UntilAsync(async () => (await ClaimAsync(claim)).Spec.VolumeName.Length > 0, "the claim is bound");
        await UntilLogAsync(claim, "drone-1", "first\n");
    }

    [Fact]
    public async Task Deleted_volume_whose_folder_is_gone_gets_no_claim()
    {
        await LoadAsync("gone");
        string folder = await FolderAsync("gone", "drone-1");
        await DeleteClaimAsync("gone");
        Directory.Delete(folder, recursive: true);

        (await VolumeAsync("restore", "gone")).MustFail($"drone-1 has no folder {Path.GetFileName(folder)}");

        (await VolumeAsync("remove", "gone", "--yes")).Must();
    }

    [Fact]
    public async Task Deleted_volume_is_listed_until_it_is_removed()
    {
        PersistentVolume volume = await LoadAsync("removed");
        string folder = await FolderAsync("removed", "drone-1");
        await Assert.ThrowsAsync<VolumeFailure>(() => NodeFolder.Of(two.Client, volume).RemoveAsync(CancellationToken.None));
        await DeleteClaimAsync("removed");

        JsonNode row = await RowAsync(volume.Name);
        Assert.Equal("removed drone-1 Deleted", $"{row["claim"]} {row["node"]} {row["state"]}");
        Assert.InRange((DateTimeOffset.Parse((string)row["expires"]!, null) - DateTimeOffset.UtcNow).TotalDays, 6.9, 7.1);
        (await VolumeAsync("remove", "removed", "--yes")).Must();

        Assert.False(Directory.Exists(folder));
    }

    [Fact]
    public async Task Expired_volume_is_removed_and_a_folder_that_was_left_behind_stays()
    {
        await LoadAsync("expired");
        string folder = await FolderAsync("expired", "drone-1"), left = Path.Combine(Cluster.Folder, "drone-1", "claims", "pvc-left");
        Directory.CreateDirectory(left);
        await DeleteClaimAsync("expired");

        (await Cluster.HiveAsync("config", "set", "keepDeletedVolumes", "0s")).Must();
        try
        {
            await Poll.UntilAsync(async () => (await new DeletedVolumes(two.Client, CancellationToken.None).ListAsync()).Length == 0,
                "the records are gone");
        }
        finally
        {
            (await Cluster.HiveAsync("config", "unset", "keepDeletedVolumes")).Must();
        }

        Assert.False(Directory.Exists(folder));
        Assert.Equal("LeftBehind", (string?)(await RowAsync("pvc-left"))["state"]);
    }

    [Fact]
    public async Task Folder_that_was_left_behind_gets_a_claim()
    {
        string folder = Directory.CreateDirectory(Path.Combine(Cluster.Folder, "drone-2", "claims", "pvc-found")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "log"), "found\n");
        (await VolumeAsync("restore", "pvc-found")).MustFail("--as");
        (await VolumeAsync("restore", "pvc-found", "--as", "found", "-n", "nowhere")).MustFail("hive undelete namespace/nowhere");

        (await VolumeAsync("restore", "pvc-found", "--as", "found")).Must();

        JsonNode row = await RowAsync("pvc-found");
        Assert.Equal("found drone-2 Bound", $"{row["claim"]} {row["node"]} {row["state"]}");
        Assert.Contains("found\n", (await VolumeAsync("save", "found", "-")).Must().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_names_the_nodes_that_keep_a_folder_of_one_name()
    {
        foreach (string node in (string[])["drone-1", "drone-2"])
        {
            string folder = Directory.CreateDirectory(Path.Combine(Cluster.Folder, node, "claims", "pvc-doubled")).FullName;
            await File.WriteAllTextAsync(Path.Combine(folder, "log"), $"kept on {node}\n");
            (await VolumeAsync("restore", "pvc-doubled", "--node", node, "--as", $"doubled-{node}")).Must();
            await DeleteClaimAsync($"doubled-{node}");
        }

        (await VolumeAsync("restore", "pvc-doubled", "--as", "doubled")).MustFail("pvc-doubled --node drone-2");
        (await VolumeAsync("restore", "pvc-doubled", "--node", "drone-2", "--as", "doubled")).Must();

        Assert.Contains("kept on drone-2\n", (await VolumeAsync("save", "doubled", "-")).Must().Output, StringComparison.Ordinal);
        (await VolumeAsync("remove", "pvc-doubled", "--node", "drone-1", "--yes")).Must();
    }

    private async Task<JsonNode> RowAsync(string volume) =>
        JsonNode.Parse((await VolumeAsync("list", "-o", "json")).Must().Output)!.AsArray()
            .Single(row => (string?)row!["volume"] == volume)!;

    private async Task DeleteClaimAsync(string name)
    {
        PersistentVolumeClaim claim = await ClaimAsync(name);
        await _objects.DeleteAsync(claim);
        await Poll.UntilAsync(async () => await _objects.FindAsync<PersistentVolume>("", claim.Spec.VolumeName) is null,
            "the volume is gone");
    }
}
