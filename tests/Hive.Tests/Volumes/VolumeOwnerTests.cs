using System.Formats.Tar;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Volumes;

/// <summary>Undos and restores bring back each claim's own data, and no other claim's.</summary>
public sealed class VolumeOwnerTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;
    private KubernetesClient _client = null!;

    private VolumeObjects Api => new(_client, default);

    public async Task InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        _client = _cluster.Kubernetes();
    }

    public async Task DisposeAsync()
    {
        _client?.Dispose();
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Undelete_gives_a_deleted_volume_only_to_the_claim_that_had_it()
    {
        await Api.CreateAsync(new Namespace { Metadata = new() { Name = "shop" } });
        PersistentVolumeClaim owner = await FilledClaimAsync("data");
        await DeleteAsync(owner);
        await Poll.UntilAsync(async () => await Api.FindAsync<PersistentVolume>("", owner.Spec.VolumeName) is null, "the volume is gone");
        await DeleteAsync(await Api.CreateAsync(Claim("default", "mine", owner.Spec.VolumeName)));

        ToolResult foreign = await _cluster.HiveAsync("undelete", "pvc/mine", "-n", "default");

        Assert.Contains("belongs to another claim", foreign.Output, StringComparison.Ordinal);
        Assert.Null(await Api.FindAsync<PersistentVolumeClaim>("default", "mine"));
        PersistentVolumeClaim namesake = owner with { Metadata = owner.Metadata with { Uid = "of-a-later-claim" }, Status = new() };
        Assert.NotNull(await new DeletedVolumes(_client, default).ReserveForAsync(namesake, dryRun: true));
        (await _cluster.HiveAsync("undelete", "pvc/data", "-n", "shop")).Must();
        Assert.Equal("data", await ContentAsync("data"));
    }

    [Fact]
    public async Task Rollback_to_before_an_undelete_gives_the_claim_its_volume()
    {
        await Api.CreateAsync(new Namespace { Metadata = new() { Name = "shop" } });
        PersistentVolumeClaim first = await FilledClaimAsync("data");
        async Task DeleteWithVolumeAsync()
        {
            await DeleteAsync(await Api.GetAsync<PersistentVolumeClaim>("shop", "data"));
            await _client.UntilGoneAsync($"/api/v1/persistentvolumes/{first.Spec.VolumeName}");
        }
        string then = await _cluster.RevisionAsync();
        await DeleteWithVolumeAsync();
        (await _cluster.HiveAsync("undelete", "pvc/data", "-n", "shop")).Must();
        Assert.Equal("data", await ContentAsync("data"));
        await DeleteWithVolumeAsync();

        (await _cluster.HiveAsync("rollback", "namespace/shop", "--to", then, "-y")).Must();

        Assert.Equal("data", await ContentAsync("data"));
    }

    [Fact]
    public async Task Namespace_restore_treats_a_volume_without_a_mark_as_used_and_leaves_out_the_volumes_of_others()
    {
        Needs.Installed("restic");
        Namespace shop = await Api.CreateAsync(new Namespace { Metadata = new() { Name = "shop" } });
        PersistentVolumeClaim idle = await FilledClaimAsync("idle"), uncopied = await FilledClaimAsync("uncopied");
        await Api.AnnotateAsync(uncopied, ("hive.io/backup", "false"));
        // Release 3b485d8f writes no mark.
        await Api.AnnotateAsync(await VolumeOfAsync(idle), (LocalStorage.UsedAnnotation, null));
        await Api.AnnotateAsync(await VolumeOfAsync(uncopied), (LocalStorage.UsedAnnotation, null));
        await _cluster.ApplyAsync("default", """
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: nas}
            spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Mi}, hostPath: {path: /nonexistent},
              claimRef: {namespace: default, name: theirs}}
            """);
        await Api.CreateAsync(Claim("shop", "copied-manifest", "nas"));
        string password = Path.Combine(_cluster.Folder, "password");
        await File.WriteAllTextAsync(password, "open sesame");
        (await _cluster.HiveAsync("backup", "enable", Path.Combine(_cluster.Folder, "repository"), "--password-file", password)).Must();
        bool isMarked = LocalStorage.HasData(await VolumeOfAsync(idle));
        await DeleteAsync(shop);
        await DeleteAsync(await Api.GetAsync<PersistentVolume>("", "nas"));

        ToolResult restore = (await _cluster.HiveAsync("backup", "restore", "namespace", "shop")).Must();

        Assert.Contains("the backup has no data of shop/uncopied", restore.Error, StringComparison.Ordinal);
        Assert.NotNull(LocalStorage.LackOfData(await Api.GetAsync<PersistentVolumeClaim>("shop", "uncopied")));
        Assert.Equal("idle", await ContentAsync("idle"));
        Assert.True(isMarked, "the backup marks a volume whose folder exists");
        Assert.Null(await Api.FindAsync<PersistentVolume>("", "nas"));
    }

    private static PersistentVolumeClaim Claim(string space, string name, string volume = "") => new()
    {
        Metadata = new() { Namespace = space, Name = name },
        Spec = new()
        {
            AccessModes = ["ReadWriteOnce"],
            Resources = new() { Requests = OrdinalMap.FromPairs<Quantity>([new("storage", Quantity.FromValue(1 << 20))]) },
            VolumeName = volume,
        },
    };

    /// <summary>The volume has one file with the name of the claim.</summary>
    private async Task<PersistentVolumeClaim> FilledClaimAsync(string name)
    {
        await Api.CreateAsync(Claim("shop", name));
        using var archive = new MemoryStream();
        await using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            await writer.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, name));
        }
        archive.Position = 0;
        await new ClaimData(_client, "shop", name, default).LoadAsync(archive);
        return await Api.GetAsync<PersistentVolumeClaim>("shop", name);
    }

    /// <summary>The names of the files in the claim's folder.</summary>
    private async Task<string> ContentAsync(string name)
    {
        PersistentVolume? volume = null;
        await Poll.UntilAsync(
            async () => (volume = await Api.VolumeOfAsync(await Api.GetAsync<PersistentVolumeClaim>("shop", name))) is not null,
            $"{name} is bound");
        string folder = Path.Combine(_cluster.Folder, "drone-1", "claims", LocalStorage.FolderOf(volume!)!);
        return string.Join(' ', Directory.GetFiles(folder).Select(Path.GetFileName));
    }

    private Task<PersistentVolume> VolumeOfAsync(PersistentVolumeClaim claim) => Api.GetAsync<PersistentVolume>("", claim.Spec.VolumeName);

    private async Task DeleteAsync<T>(T value) where T : HiveObject, new()
    {
        await Api.DeleteAsync(value);
        await Poll.UntilAsync(
            async () => await Api.FindAsync<T>(value.Metadata.Namespace, value.Metadata.Name) is null, $"{value.Metadata.Name} is gone");
    }
}
