using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Volumes;

public sealed partial class VolumeCommandTests
{
    [Fact]
    public async Task Pod_without_a_controller_follows_its_moved_volume()
    {
        await LoadAsync("moved");
        await CreatePodAsync("moved");
        await UntilLogAsync("moved", "drone-1", "first\ndrone-1\n");

        (await VolumeAsync("move", "moved", "--to", "drone-2")).Must();

        await UntilLogAsync("moved", "drone-2", "first\ndrone-1\ndrone-2\n");
        Assert.False(Directory.Exists(await FolderAsync("moved", "drone-1")));
    }

    [Theory]
    [InlineData("begun")]
    [InlineData("copied")]
    [InlineData("verified")]
    public async Task Interrupted_move_can_be_repeated(string step)
    {
        PersistentVolume volume = await _objects.AnnotateAsync(await LoadAsync(step), (VolumeMove.To, "drone-2"));
        if (step != "begun") await CopyByHandAsync(step);
        if (step == "verified") await _objects.AnnotateAsync(volume, (VolumeMove.Verified, "drone-2"));

        (await MoveAsync(step)).Must();

        await UntilLogAsync(step, "drone-2", "first\n");
        Assert.False(Directory.Exists(await FolderAsync(step, "drone-1")));
        Assert.Equal("drone-2", LocalStorage.NodeOf(await _objects.GetAsync<PersistentVolume>("", volume.Name)));
    }

    [Fact]
    public async Task Pod_that_an_interrupted_move_has_deleted_is_created_again()
    {
        PersistentVolume volume = await _objects.AnnotateAsync(await LoadAsync("resumed"), (VolumeMove.To, "drone-2"));
        Pod pod = await CreatePodAsync("resumed");
        await _objects.AnnotateAsync(volume, (VolumeMove.StoppedPods, $"resumed@{pod.Metadata.ResourceVersion}"));
        await _objects.DeleteAsync(pod);

        (await MoveAsync("resumed")).Must();

        await UntilLogAsync("resumed", "drone-2", "first\ndrone-2\n");
    }

    [Fact]
    public async Task Copy_that_differs_does_not_replace_its_original()
    {
        PersistentVolume volume = await _objects.AnnotateAsync(await LoadAsync("stale"), (VolumeMove.To, "drone-2"));
        await CopyByHandAsync("stale");
        await File.AppendAllTextAsync(Path.Combine(await FolderAsync("stale", "drone-1"), "log"), "later\n");

        ToolResult moved = await MoveAsync("stale");

        Assert.Equal(1, moved.ExitCode);
        Assert.Contains("has another folder", moved.Error);
        await UntilLogAsync("stale", "drone-1", "first\nlater\n");
        Assert.Null(VolumeMove.TargetOf(await _objects.GetAsync<PersistentVolume>("", volume.Name)));
    }

    [Fact]
    public async Task Two_moves_at_once_move_the_claim_and_blame_no_drone()
    {
        await LoadAsync("twice");
        await File.WriteAllBytesAsync(Path.Combine(await FolderAsync("twice", "drone-1"), "large"), new byte[32 << 20]);

        ToolResult[] results = await Task.WhenAll(MoveAsync("twice"), MoveAsync("twice"));

        Assert.All(results, result => result.Must());
        await UntilLogAsync("twice", "drone-2", "first\n");
    }

    [Fact]
    public async Task Move_stops_no_pod_that_owns_another_claim()
    {
        await LoadAsync("owner");
        Pod pod = await CreatePodAsync("owner");
        var owner = new OwnerReference { ApiVersion = "v1", Kind = "Pod", Name = pod.Name, Uid = pod.Metadata.Uid };
        await _objects.CreateAsync(new PersistentVolumeClaim
        {
            Metadata = new() { Namespace = "default", Name = "owned", OwnerReferences = [owner] },
            Spec = (await ClaimAsync("owner")).Spec with { VolumeName = "" },
        });

        ToolResult refused = await MoveAsync("owner");

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("owned would be deleted with the pod", refused.Error);
        Assert.Equal(pod.Metadata.Uid, (await _objects.GetAsync<Pod>("default", "owner")).Metadata.Uid);
    }

    [Fact]
    public async Task Drone_drops_a_copy_with_another_digest()
    {
        var folder = new NodeFolder(two.Client, "drone-2", "unverified");
        await using FileStream archive = File.OpenRead(await ArchiveAsync());
        await Assert.ThrowsAsync<VolumeFailure>(() => folder.FillAsync(archive, "00", null, CancellationToken.None));
        Assert.False((await folder.DescribeAsync(CancellationToken.None)).Exists);
    }

    private Task<ToolResult> MoveAsync(string claim) => VolumeAsync("move", claim, "--to", "drone-2");

    private async Task CopyByHandAsync(string claim)
    {
        string copy = await FolderAsync(claim, "drone-2");
        Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
        (await Tool.RunAsync("cp", ["-a", await FolderAsync(claim, "drone-1"), copy])).Must();
    }

    /// <summary>Creates a claim with data on the first drone.</summary>
    private async Task<PersistentVolume> LoadAsync(string claim)
    {
        await CreateClaimAsync(claim);
        await using FileStream archive = File.OpenRead(await ArchiveAsync());
        await new ClaimData(two.Client, "default", claim, CancellationToken.None).LoadAsync(archive, "drone-1");
        return (await _objects.VolumeOfAsync(await ClaimAsync(claim)))!;
    }
}
