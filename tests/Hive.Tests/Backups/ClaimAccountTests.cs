using System.Text;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Objects;
using Hive.Operations;
using Hive.Tests.Moving;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>What a backup does with a claim of each kind, and in which form that claim comes back.</summary>
public sealed class ClaimAccountTests
{
    private const string Own = "csi: {driver: hive.io/local, volumeHandle: v}, nodeAffinity: {required: {nodeSelectorTerms: "
        + "[{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n1]}]}]}}";
    private const string Used = "hive.io/used: 'true'", New = "hive.io/used: 'false'", Unmarked = "";
    private const string Awaits = "annotations: {hive.io/awaiting-data: backup before}";
    private const string OfPod = "ownerReferences: [{apiVersion: v1, kind: Pod, name: p, uid: p, controller: true}]";
    private const string Ending = "deletionTimestamp: '2026-01-01T00:00:00Z'";

    private static readonly DateTime Now = new(2026, 1, 2, 0, 0, 0, DateTimeKind.Utc);
    private static readonly VolumeCopy Fresh = new("shop", "p-data", "n1", "part", 4096, Now, "Delete");

    [Theory]
    [InlineData("", Used, "files", "Copied", true, "loaded")]
    [InlineData("", Unmarked, "files", "Copied", true, "loaded")]
    [InlineData("", New, "files", "Copied", true, "loaded")]
    [InlineData(Awaits, Used, "files", "Copied", true, "loaded")]
    [InlineData(OfPod, Used, "files", "Copied", true, "loaded")]
    [InlineData("", Used, "empty", "Empty", true, "loaded")]
    [InlineData("", New, "missing", "Empty", true, "starts")]
    [InlineData("", Unmarked, "missing", "LeftOut", false, "waits")]
    [InlineData("", Used, "missing", "LeftOut", false, "waits")]
    [InlineData(Awaits, Used, "missing", "LeftOut", false, "waits")]
    [InlineData(Awaits, New, "missing", "LeftOut", true, "waits")]
    [InlineData("annotations: {hive.io/backup: 'false'}", New, "files", "LeftOut", true, "waits")]
    public void Local_claim_is_judged_by_its_folder(string claim, string mark, string folder, string outcome, bool isComplete, string fate)
    {
        ClaimFacts facts = Facts(Claim(claim), Volume(mark));

        BackupManifest backup = BackUp(facts, folder);

        Assert.Equal((outcome, isComplete, fate), ($"{backup.Claims![0].Outcome}", backup.Account!.IsComplete, FateOf(facts, backup)));
    }

    [Theory]
    [InlineData("hostPath: {path: /srv}", "/srv", "waits")]
    [InlineData("local: {path: /mnt}", "/mnt", "waits")]
    [InlineData("nfs: {server: nas, path: /}", "nas", "starts")]
    [InlineData("csi: {driver: disk.test, volumeHandle: h}", "disk.test", "starts")]
    public void Other_volume_is_named_and_its_pods_wait_if_it_was_on_a_node(string source, string place, string fate)
    {
        ClaimFacts facts = Facts(Claim(), Volume(Unmarked, source));

        BackupManifest backup = BackUp(facts, "files");

        Assert.Contains(place, Assert.Single(backup.Account!.LeftOut).Reason, StringComparison.Ordinal);
        Assert.Equal((fate, facts.Volume), (FateOf(facts, backup), RestoredClaim.Of(facts, backup, "id").Volume));
    }

    [Theory]
    [InlineData("Pending", true)]
    [InlineData("Lost", false)]
    public void Claim_gets_nothing_of_a_volume_that_names_another_uid(string phase, bool isComplete)
    {
        PersistentVolumeClaim claim = Claim();
        claim = claim with { Metadata = claim.Metadata with { Uid = "later" }, Status = new() { Phase = phase } };
        ClaimFacts facts = Facts(claim, Volume(Used));

        BackupManifest backup = BackUp(facts, "files");

        Assert.Equal((0, isComplete), (backup.Volumes.Count, backup.Account!.IsComplete));
        Assert.Equal("volume v", Assert.Single(BackupChoice.Unclaimed([facts], [Volume(Used)])).Subject);
        Assert.DoesNotContain(
            RestoredObjects.ForNewMachines([claim, Volume(Used)], backup, "id"), change => change.Before is PersistentVolume);
    }

    [Fact]
    public void Claim_of_an_ephemeral_volume_is_left_out_and_starts_empty()
    {
        ClaimFacts facts = Facts(Claim(OfPod), Volume(Used), "ephemeral: {}");
        BackupManifest backup = BackUp(facts, "files");
        Assert.Equal((0, true, "starts"), (backup.Volumes.Count, backup.Account!.IsComplete, FateOf(facts, backup)));
    }

    [Theory]
    [InlineData("", Unmarked)]
    [InlineData(OfPod, Used)]
    public void Claim_that_a_backup_without_an_account_lacks_waits(string claim, string mark) =>
        Assert.Equal("waits", FateOf(Facts(Claim(claim), Volume(mark)), Manifest([], null)));

    [Theory]
    [InlineData("", Used, false, "loaded")]
    [InlineData("", Used, true, "waits")]
    [InlineData(Awaits, New, false, "loaded")]
    [InlineData(Awaits, Used, false, "waits")]
    [InlineData("annotations: {hive.io/awaiting-data: the old cluster}", New, false, "waits")]
    [InlineData("creationTimestamp: '2026-01-01T12:00:00Z'", Used, false, "waits")]
    public void Earlier_copy_is_named_and_is_loaded_only_if_it_can_stand_in(string claim, string mark, bool isEmpty, string fate)
    {
        ClaimFacts facts = Facts(Claim(claim), Volume(mark));
        BackupManifest backup = Manifest([Fresh with { Time = Now.AddDays(-1), IsEmpty = isEmpty }], null);

        Assert.Equal(fate, FateOf(facts, backup));
        Assert.Contains("earlier copy, of 2026-01-01", $"{RestoredClaim.Of(facts, backup, "id").Entry}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Ending, "", "Retain")]
    [InlineData("", Ending, "Retain")]
    [InlineData(OfPod, "", "Retain")]
    [InlineData("", "", "Delete")]
    public void Restored_state_orders_no_deletion_and_knows_no_volume_as_new(string claim, string space, string policy)
    {
        PersistentVolume volume = Volume($"{New}, hive.io/verified-on: n2, hive.io/moved-from: n3");
        ConfigMap record = DeletedVolume.RecordFor(volume, default)!;

        StateChange[] changes =
            [.. RestoredObjects.ForNewerDisks([Read<Namespace>($"Namespace shop | {space}"), Claim(claim), volume, record])];

        Assert.Equal(new StateChange(record, null), changes[0]);
        PersistentVolume after = Assert.IsType<PersistentVolume>(changes[1].After);
        Assert.Equal((policy, 0), (after.Spec.PersistentVolumeReclaimPolicy, after.Metadata.Annotations.Count));
    }

    [Fact]
    public void Folder_of_a_removed_node_can_be_deleted_only_if_its_drone_has_seen_no_volume()
    {
        DeletedVolume deleted = new(DeletedVolume.RecordFor(Volume(Used), default)!);
        FolderFacts[] folders = [new("v", true, false, 1, null)];

        Assert.Matches("deleted claims: shop/p-data", Assert.Single(NodeData.Describe("n1", [], [deleted], folders)));
        Assert.Matches("without a claim: v", Assert.Single(NodeData.Describe("n1", [], [], folders)));
        Assert.Matches("may hold volumes", Assert.Single(NodeData.Describe("n1", [], [], null)));
        Assert.Matches("can be deleted", Assert.Single(NodeData.Describe("n2", [Volume(Used)], [deleted], [])));
        PersistentVolume copied = StandbyStorage.With(Volume(Used), StandbyRecord.New("n1", 60, default) with { Standby = "n2" });
        Assert.Matches("a copy of these claims", Assert.Single(NodeData.Describe("n2", [copied], [], folders)));
    }

    private static T Read<T>(string line) where T : HiveObject, new() => VolumeObjects.Read<T>(Saved.Read("v1 " + line)[0].Json);

    private static PersistentVolumeClaim Claim(string metadata = "") => Read<PersistentVolumeClaim>(
        $$"""PersistentVolumeClaim shop/p-data | {{metadata}} | spec: {volumeName: v}, status: {phase: Bound}""");

    private static PersistentVolume Volume(string notes, string source = Own) => Read<PersistentVolume>($$"""
        PersistentVolume v | annotations: { {{notes}} }
          | spec: { {{source}}, claimRef: {namespace: shop, name: p-data, uid: p-data}, persistentVolumeReclaimPolicy: Delete}
        """);

    private static ClaimFacts Facts(PersistentVolumeClaim claim, PersistentVolume volume, string? use = null)
    {
        use ??= "persistentVolumeClaim: {claimName: p-data}";
        return ClaimFacts.Of([claim], [volume], [Read<Pod>($$"""Pod shop/p | | spec: {volumes: [{name: data, {{use}} }]}""")])[0];
    }

    private static BackupManifest BackUp(ClaimFacts facts, string folder)
    {
        var seen = new FolderFacts("v", folder != "missing", folder != "files", 4096, null);
        BackupChoice choice = BackupChoice.ByObjects(facts) ?? BackupChoice.ByFolder(facts, seen);
        return Manifest(choice.Copies ? [Fresh with { IsEmpty = seen.IsEmpty }] : [], [choice.Entry]);
    }

    private static BackupManifest Manifest(VolumeCopy[] copies, ClaimEntry[]? claims) => BackupManifest.Read(Encoding.UTF8.GetString(
        new BackupManifest(1, new(Now, 0), [], null, new Dictionary<string, string>(), copies, [], claims).ToJson()));

    private static string FateOf(ClaimFacts facts, BackupManifest backup)
    {
        RestoredClaim restored = RestoredClaim.Of(facts, backup, "id");
        return LocalStorage.LackOfData(restored.Claim) is null ? "starts" : restored.Copy is null ? "waits" : "loaded";
    }
}
