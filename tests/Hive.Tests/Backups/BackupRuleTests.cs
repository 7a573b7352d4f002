using System.Text;
using Hive.Backups;
using Hive.Objects;
using Hive.Platform;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>When a backup is due, what expires, and what is refused. These tests need no process.</summary>
public sealed class BackupRuleTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Theory]
    [InlineData(23, 23, false)]
    [InlineData(24, 24, true)]
    // The cluster was off.
    [InlineData(24, 1, true)]
    // The clock was a year ahead at the last backup.
    [InlineData(-8760, 23, false)]
    [InlineData(-8760, 24, true)]
    // The state was restored, so the log time went back.
    [InlineData(1, -100, false)]
    [InlineData(-8760, -100, true)]
    public void Backup_is_due_when_either_clock_says_so(int wallHours, int logHours, bool isDue) =>
        Assert.Equal(isDue, new BackupStatus("/r", Tried: At(0, 0), Written: At(0, 0)).IsDue(0, 0, Day, At(wallHours, logHours)));

    [Fact]
    public void Failed_attempt_is_repeated_after_a_pause_or_a_request_or_new_credentials()
    {
        var failed = new BackupStatus("/r", Credentials: 5, Request: 7, Tried: At(0, 0));

        Assert.False(failed.IsDue(5, 7, Day, At(0.2, 0.2)));
        Assert.True(failed.IsDue(5, 7, Day, At(0.3, 0.3)));
        Assert.True(failed.IsDue(5, 8, Day, At(0, 0)));
        Assert.True(failed.IsDue(6, 7, Day, At(0, 0)));
    }

    [Fact]
    public void Backups_in_another_repository_do_not_count() =>
        Assert.Equal(new BackupStatus("/new", Request: 7), BackupStatus.For("/new", new("/old", 5, 7, At(0, 0), At(0, 0), At(0, 0), "id")));

    [Fact]
    public void Expiry_goes_by_number_and_keeps_what_the_remaining_backups_need()
    {
        BackupPart[] parts =
        [
            // Written while the clock was ahead.
            Part("s1", 1, "a", BackupPart.StateTagsOf(1, true, [])) with { Time = DateTime.MaxValue }, Part("v1", 1, "a"),
            Part("s2", 2, "b", BackupPart.StateTagsOf(1, true, [])), Part("v2", 2, "b"),
            Part("s3", 3, "c", BackupPart.StateTagsOf(2, false, [])), Part("carried", 3, "c"), Part("v3", 3, "c"),
            Part("orphan", 4, "failed"),
            Part("s4", 4, "d", BackupPart.StateTagsOf(2, false, ["carried"])), Part("v4", 4, "d"),
            Part("running", 5, "e"),
            new("foreign", default, [.. BackupPart.TagsOf("other", 1, "f"), BackupPart.StateTag]),
        ];

        var catalog = new BackupCatalog(parts);
        string[] expired =
            BackupExpiry.Expired([.. catalog.Of("own").Select(one => new BackupFacts(one.Id, one.IsComplete, []))], 1, false);

        Assert.Equal(["s1", "v1", "s3", "v3", "orphan"], catalog.UnneededWithout("own", expired));
        Assert.DoesNotContain(catalog.Backups, catalog.LacksParts);
        catalog = new BackupCatalog([.. parts.Where(part => part.Id != "carried")]);
        Assert.Equal(["s3", "s4"], catalog.Backups.Where(catalog.LacksParts).Select(backup => backup.Id));
    }

    [Fact]
    public void Attempt_whose_queen_dies_does_not_give_the_problem_of_the_one_before()
    {
        BackupStatus begun = new BackupStatus("/r", Problem: "a hook has failed").Begin(0, 0, At(0, 0));
        var running = new BackupRecords(begun, "copying", null, new Verification("/r"));

        Assert.Equal("a hook has failed", running.Problem);
        Assert.Equal(BackupStatus.Interrupted, (running with { Step = null }).Problem);
    }

    [Fact]
    public void Checks_read_each_part_in_turn() => Assert.Equal(
        [.. Enumerable.Range(1, 20), 1], Enumerable.Range(0, 21).Select(part => new BackupStatus("/r", CheckedPart: part).NextPart()));

    [Fact]
    public void Verification_is_due_after_its_interval_or_a_failure()
    {
        Verification passed = new Verification("/r").After("a", At(0, 0), []), failed = passed.After("b", At(1, 1), ["no room"]);

        Assert.False(passed.IsDue(Day, At(23, 23)));
        Assert.True(passed.IsDue(Day, At(24, 24)));
        Assert.True(failed.IsDue(Day, At(2, 2)));
        Assert.False(failed.IsDue(TimeSpan.Zero, At(24, 24)));
        Assert.Equal(("a", "b"), (failed.Passed, failed.Failed));
    }

    [Fact]
    public void Backup_without_an_account_tells_its_empty_and_failed_copies()
    {
        static VolumeCopy Copy(string claim, long bytes) => new("shop", claim, "node", "part", bytes, default, "Delete");
        var manifest = new BackupManifest(
            1, At(0, 0), [], null, new Dictionary<string, string>(), [Copy("a", 2560), Copy("ab", 4608)], ["shop/ab: its node is away"]);

        Assert.Equal([new("shop", "a", 0), new("shop", "ab", 4608, true)], BackupHistory.CopiesOf(manifest).Select(copy => copy.Facts));
    }

    [Theory]
    [InlineData("51200A", "")]
    [InlineData("FFFE5100", "")]
    [InlineData("47F665", "47EFBFBD65")]
    [InlineData("5100F6", "5100EFBFBD 51")]
    [InlineData("0051", "")]
    public void Password_is_tried_as_it_is_and_then_as_an_earlier_release_changed_it(string file, string changed) => Assert.Equal(
        $"{file} {changed}".Trim().Split(' '), RepositoryPassword.FormsOf(Convert.FromHexString(file)).Select(Convert.ToHexString));

    [Theory]
    [InlineData("restic 0.9.6 compiled with go1.12.12 on linux/amd64", true)]
    [InlineData("restic 0.12.1-dev (compiled manually)", true)]
    [InlineData("restic 0.14.0 compiled with go1.19.8 on linux/amd64", false)]
    [InlineData("restic 0.18.1 (2c4a49a-dirty) compiled with go1.25.1 on linux/amd64", false)]
    public void Restic_below_the_documented_release_gives_a_warning(string output, bool warns) =>
        Assert.Equal(warns, ResticWords.AgeWarning(output) is not null);

    [Theory]
    [InlineData("Stat(<config/>) returned error, retrying after 986.714167ms: Stat: The specified bucket does not exist", false)]
    [InlineData("unable to create lock in backend: repository is already locked by PID 355", false)]
    [InlineData("pack 57dcb036: does not exist Fatal: repository contains errors", true)]
    public void Only_a_failure_in_an_open_repository_casts_doubt_on_its_data(string errors, bool isOfData) =>
        Assert.Equal(isOfData, !ResticWords.FailedToOpen(errors));

    [Fact]
    public void Snapshots_of_other_programs_are_no_backups() => Assert.Empty(BackupCatalog.Read("""
        [{"time":"2026-01-01T00:00:00.123456789+01:00","short_id":"a"},
         {"time":"2026-01-01T00:00:00Z","short_id":"b","tags":["hive","state"]}]
        """).Backups);

    [Theory]
    [InlineData("/var/backups/my hive", RepositoryKind.Folder, "", "")]
    [InlineData("sftp:backup@nas.lan:/srv/hive", RepositoryKind.Sftp, "backup@nas.lan", "")]
    [InlineData("sftp://me@[fd17::1]:2222//srv/hive", RepositoryKind.Sftp, "me@fd17::1", "2222")]
    [InlineData("s3:https://s3.example.com:9000/bucket/hive", RepositoryKind.S3, "", "")]
    [InlineData("s3:s3.example.com/bucket", RepositoryKind.S3, "", "")]
    public void Address_of_a_repository_is_read(string text, RepositoryKind kind, string login, string port)
    {
        Assert.True(RepositoryAddress.TryRead(text, out RepositoryAddress? address));
        Assert.Equal(new RepositoryAddress(text, kind, login, port), address);
    }

    [Theory]
    [InlineData("backups")]
    [InlineData("rclone:remote:hive")]
    [InlineData("s3:https://key:secret@s3.example.com/bucket")]
    [InlineData("s3:https://s3.example.com")]
    [InlineData("sftp://me:secret@nas.lan//srv")]
    [InlineData("sftp:me:secret@nas.lan:/srv")]
    [InlineData("sftp:-v:/srv")]
    [InlineData("sftp:nas.lan -v:/srv")]
    [InlineData("sftp:nas.lan:/srv\n")]
    public void Setting_refuses_credentials_and_other_kinds_of_repositories(string text) =>
        Assert.NotNull(SettingTable.BackupRepository.Check(text));

    [Theory]
    [InlineData("/r", "", "needs a password")]
    [InlineData("/r", "password RESTIC_PASSWORD_COMMAND", "has the entry \"RESTIC_PASSWORD_COMMAND\"")]
    [InlineData("s3:s3.example.com/bucket", "password AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")]
    [InlineData("sftp:nas.lan:/srv", "password ssh-key", "--known-hosts")]
    public void Missing_or_unknown_credential_is_named(string text, string entries, string problem)
    {
        Assert.True(RepositoryAddress.TryRead(text, out RepositoryAddress? address));
        var access = new RepositoryAccess(
            address, entries.Split(' ', StringSplitOptions.RemoveEmptyEntries).ToDictionary(e => e, _ => "x"u8.ToArray()));

        Assert.Contains(problem, access.Problem(hasOwnSsh: false), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1000, 200, 40, true)]
    [InlineData(1000, 200, 60, false)]
    [InlineData(1000, 500, 200, false)]
    [InlineData(1_000_000, 6000, 100, true)]
    public void Snapshot_leaves_a_reserve_on_the_disk(long diskMib, long freeMib, long snapshotMib, bool fits) => Assert.Equal(
        fits, VerifiedSnapshot.Shortage(new DiskSpace(0, diskMib << 20, freeMib << 20, freeMib << 20, 0, 0), snapshotMib << 20) is null);

    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    [InlineData(32)]
    [InlineData(500)]
    public void Disk_that_spare_files_have_filled_takes_a_snapshot_and_gets_no_warning(long gibibytes)
    {
        long bytes = gibibytes << 30;
        long free = Drone.Usage.PressureRules.MissingImageRoom(new Drone.Usage.NodeCapacity(0, bytes, DiskAvailable: 0));

        Assert.Null(VerifiedSnapshot.Shortage(new DiskSpace(0, bytes, free, free, 0, 0), free / 4));
        Assert.Null(Diagnoses.Vitals.OfDisk("here", bytes, free).Severity);
    }

    [Theory]
    [InlineData("""["/app", "flush"]""", "/app|flush")]
    [InlineData("[ -e /x ] && sync", "/bin/sh|-c|[ -e /x ] && sync")]
    [InlineData("true", "/bin/sh|-c|true")]
    public void Hook_is_a_json_array_or_a_line_for_the_shell(string text, string words) =>
        Assert.Equal(words.Split('|'), BackupHook.CommandOf(text));

    [Theory]
    [InlineData("""{"level":2}""", "needs a later release")]
    [InlineData("""{"level":1}""", "cannot be read")]
    [InlineData("[", "cannot be read")]
    public void Manifest_of_a_later_level_or_a_damaged_one_is_refused(string json, string problem) =>
        Assert.Contains(problem, Assert.Throws<BackupException>(() => BackupManifest.Read(json)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Copy_that_ends_early_fails_its_reader()
    {
        await using var copy = new MeteredStream(new MemoryStream(Encoding.ASCII.GetBytes("half")), _ => { }, expected: 8);

        await Assert.ThrowsAsync<IOException>(() => copy.CopyToAsync(Stream.Null));
    }

    private static BackupTime At(double wallHours, double logHours) =>
        new(new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddHours(wallHours), TimeSpan.FromHours(1000 + logHours).Ticks);

    private static BackupPart Part(string id, int number, string attempt, params string[] tags) =>
        new(id, default, [.. BackupPart.TagsOf("own", number, attempt), .. tags]);
}
