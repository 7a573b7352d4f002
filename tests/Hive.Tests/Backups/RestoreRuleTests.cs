using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Objects;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>The decisions about lost volumes, repositories and the hooks of other programs.</summary>
public sealed class RestoreRuleTests
{
    private const string First = "pre.hook.backup.velero.io/";

    private static readonly DateTime Created = DateTime.UnixEpoch.AddYears(50);

    [Theory]
    [InlineData(1, null, false, null)]
    [InlineData(-1, null, false, "an earlier claim")]
    [InlineData(-1, null, true, null)]
    [InlineData(1, "full", false, "--backup full")]
    public void Doubtful_copy_is_loaded_only_from_a_named_backup(int hoursAfterClaim, string? hadDataIn, bool isNamed, string? obstacle)
    {
        var claim = new PersistentVolumeClaim { Metadata = new() { Namespace = "a", Name = "b", CreationTimestamp = Time.From(Created) } };
        var copy = new VolumeCopy("a", "b", "n1", "part", 1, Created.AddHours(hoursAfterClaim), "Delete", HadDataIn: hadDataIn);
        // As in a backup of an earlier release, there is no account.
        var manifest = new BackupManifest(1, new(Created, 0), [], null, new Dictionary<string, string>(), [copy], []);

        LostVolume lost = new LostVolume(claim, LeftFolders.VolumeFor("v", "n1")).Decide(manifest, "id", isNamed, allowsEmpty: true);

        if (obstacle is null) Assert.Equal((copy, null), (lost.Copy, lost.Obstacle));
        else Assert.Contains(obstacle, lost.Obstacle, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, false, "hive volume failover b -n a")]
    [InlineData(null, false, "hive volume failover b -n a")]
    [InlineData(2, true, null)]
    [InlineData(0, false, null)]
    public void Offer_of_a_standby_comes_before_an_older_backup(int? hoursAfterClaim, bool isNamed, string? obstacle)
    {
        var claim = new PersistentVolumeClaim { Metadata = new() { Namespace = "a", Name = "b", CreationTimestamp = Time.From(Created) } };
        var copy = new VolumeCopy("a", "b", "n1", "part", 1, Created.AddHours(1), "Delete");
        var manifest = new BackupManifest(1, new(Created, 0), [], null, new Dictionary<string, string>(), [copy], []);
        var offer = new StandbyProblem("n1 is silent", StopsPods: true, "n2", Time.From(Created).UnixSeconds + (hoursAfterClaim * 3600));
        StandbyRecord record = StandbyRecord.New("n1", 60, default) with { Problem = offer };

        var lost = new LostVolume(claim, StandbyStorage.With(LeftFolders.VolumeFor("v", "n1"), record));

        string? found = lost.Decide(manifest, "id", isNamed, allowsEmpty: true).Obstacle;
        if (obstacle is null) Assert.Null(found);
        else Assert.Contains(obstacle, found, StringComparison.Ordinal);
    }

    [Fact]
    public void Loss_of_all_backups_stays_on_record_after_new_ones()
    {
        var filled = new KnownRepository("/r", "id", "q1", HasBackups: true);

        Assert.Null(filled.Meet(filled).Loss);
        Assert.NotNull(filled.Meet(filled with { HasBackups = false }).Meet(filled).Loss);
    }

    [Theory]
    [InlineData("1m30s", 90)]
    [InlineData("300", 30)]
    [InlineData("100h", 6 * 3600)]
    public void Velero_hook_runs_without_a_shell_and_within_its_time(string timeout, int seconds)
    {
        BackupHook hook = BackupHook.Of(PodWith((First + "command", "/dump all"), (First + "timeout", timeout)), BackupHooks.Before)!;

        Assert.Equal(("/dump all", TimeSpan.FromSeconds(seconds)), (Assert.Single(hook.Command), hook.Timeout));
    }

    [Theory]
    [InlineData(First + "command", """["/sbin/fsfreeze", "--freeze", "/data"]""", "whole disk")]
    [InlineData("k8up.io/backupcommand", "dump", "no such hook")]
    public void Hook_that_is_not_run_is_named(string annotation, string command, string reason)
    {
        Pod pod = PodWith((annotation, command));

        Assert.Null(BackupHook.Of(pod, BackupHooks.Before));
        Assert.Contains(reason, Assert.Single(BackupHook.DescribeIgnored([pod])), StringComparison.Ordinal);
    }

    private static Pod PodWith(params (string, string)[] annotations) => new()
    {
        Metadata = new() { Annotations = StringMap.Of(annotations) },
        Spec = new() { Volumes = [new Volume { PersistentVolumeClaim = new() { ClaimName = "data" } }] },
    };
}
