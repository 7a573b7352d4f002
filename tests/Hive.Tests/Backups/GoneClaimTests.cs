using System.Text.Json;
using Hive.Backups;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>Which backups stay for claims that were deleted or replaced. These tests need no process.</summary>
public sealed class GoneClaimTests
{
    private const long Large = 40 << 20, Small = 5000;

    private static readonly HashSet<string> Namespaces = ["shop"];
    private static readonly GoneClaims None = new("/r", []);

    [Fact]
    public void Only_copy_of_a_claim_is_deleted_no_sooner_than_the_stated_time_after_its_warning()
    {
        int expiries = 0;
        for (int seed = 0; seed < 200; seed++) expiries += new DailyBackups(seed).Run();
        Assert.True(expiries > 100, $"only {expiries} last copies have expired");
    }

    [Fact]
    public void Copy_without_a_uid_is_not_taken_for_that_of_a_replaced_claim() =>
        Assert.Empty(None.Next([Of("0", uid: null)], [new("shop", "data", "new")], Namespaces, Day(1)).Claims);

    [Fact]
    public void Copy_without_a_uid_stays_when_its_claim_is_deleted_and_made_again_later()
    {
        BackupFacts[] backups = [Of("0", uid: null)];
        GoneClaims deleted = None.Next(backups, [], Namespaces, Day(1));

        Assert.Equal(["0"], deleted.Next(backups, [new("shop", "data", "new")], Namespaces, Day(2)).HeldBackups());
    }

    [Fact]
    public void Undeleted_claim_is_not_gone() =>
        Assert.Empty(None.Next([Of("0", "old")], [new("shop", "data", "new", "pvc-old")], Namespaces, Day(1)).Claims);

    [Fact]
    public void Sound_and_far_larger_copies_stay_beside_the_newest_one()
    {
        BackupFacts[] backups = [Of("0", "a"), Of("1", "a"), Of("2", "a", Small), Of("3", "a", Small, hasFailed: true), Of("4", "a", 0)];

        Assert.Equal(["3", "2", "1"], Assert.Single(None.Next(backups, [], Namespaces, Day(5)).Claims).Backups);
    }

    [Fact]
    public void Clock_that_jumps_ahead_releases_nothing()
    {
        GoneClaims warned = None.Next([Of("0", "a")], [], Namespaces, Day(1));

        Assert.Equal(["0"], warned.Next([Of("0", "a")], [], Namespaces, Day(2) with { Wall = Day(900).Wall }).HeldBackups());
    }

    [Fact]
    public void Older_backup_does_not_take_the_place_of_a_released_one()
    {
        GoneClaims released = None.Next([Of("0", "a"), Of("1", "a")], [], Namespaces, Day(2)).Release("1");

        Assert.Empty(released.Next([Of("0", "a")], [], Namespaces, Day(3)).HeldBackups());
    }

    [Fact]
    public void Claim_of_a_deleted_namespace_comes_back_with_it() => Assert.Equal(
        "`hive backup restore namespace shop --backup 0`",
        None.Next([Of("0", "a")], [], new HashSet<string>(), Day(1)).Claims[0].RestoreCommand());

    [Fact]
    public void Warning_also_helps_if_the_namespace_was_made_again_after_the_last_backup() => Assert.Contains(
        "`hive backup restore claim data -n shop --backup 0 --as data-0`",
        None.Next([Of("0", "a")], [], new HashSet<string>(), Day(1)).Warnings().Single().Advice,
        StringComparison.Ordinal);

    [Fact]
    public void Warning_about_a_replaced_claim_says_how_the_application_gets_the_data() => Assert.Contains(
        "`hive backup restore claim data -n shop --backup 0 --replace`",
        None.Next([Of("0", "old")], [new("shop", "data", "new")], Namespaces, Day(1)).Warnings().Single().Advice,
        StringComparison.Ordinal);

    [Fact]
    public void Warning_says_that_a_release_gives_up_other_claims_too()
    {
        var gone = new GoneClaims("/r", [new("shop", "data", "a", ["0"], 0), new("shop", "log", "b", ["0"], 0)]);

        Assert.All(gone.Warnings(), warning => Assert.Contains("the last data of 2 claims", warning.Advice, StringComparison.Ordinal));
    }

    private static BackupTime Day(int day) => new(new DateTime(2030, 1, 1).AddDays(day), TimeSpan.FromDays(day).Ticks);

    private static BackupFacts Of(string id, string? uid, long bytes = Large, bool hasFailed = false) =>
        new(id, !hasFailed, [new CopyFacts("shop", "data", bytes, hasFailed) { Uid = uid, Folder = uid is null ? null : $"pvc-{uid}" }]);

    /// <summary>One backup a day, while claims are deleted and replaced by others of the same size.</summary>
    private sealed class DailyBackups(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly Dictionary<string, string> _uids = [];
        private readonly Dictionary<string, int> _warnedOn = [];
        private readonly Dictionary<string, string> _lastBackupOf = [];
        private readonly List<BackupFacts> _left = [];
        private GoneClaims _record = None;

        /// <summary>Returns how many last copies have expired.</summary>
        public int Run()
        {
            int count = _random.Next(1, 15), days = _random.Next(30, 250), calm = _random.Next(5, 80);
            var periods = new KeptPeriods(0, _random.Next(3), _random.Next(6), Objects.DailyTime.None);
            int expiries = 0;
            for (int day = 0; day < days; day++)
            {
                ChangeClaims(day, calm);
                BackUp(day);
                Expire(day, count, periods);
                expiries += Check(day);
            }
            return expiries;
        }

        private void ChangeClaims(int day, int calm)
        {
            foreach (string name in new[] { "a", "b", "c" })
            {
                int chance = day == 0 ? 0 : _random.Next(calm);
                if (chance == 0) _uids[name] = $"{name}-{day}";
                if (chance == 1) _uids.Remove(name);
            }
        }

        private void BackUp(int day)
        {
            CopyFacts[] copies = [.. _uids.Select(claim => new CopyFacts("shop", claim.Key, Large) { Uid = claim.Value })];
            _left.Add(new BackupFacts($"{day}", IsComplete: true, copies) { Time = Day(day).Wall });
            foreach (string uid in _uids.Values) _lastBackupOf[uid] = $"{day}";
        }

        private void Expire(int day, int count, KeptPeriods periods)
        {
            PresentClaim[] present = [.. _uids.Select(claim => new PresentClaim("shop", claim.Key, claim.Value))];
            GoneClaims next = _record.Next(_left, present, Namespaces, Day(day));
            _record = JsonSerializer.Deserialize(next.ToJson(), RecordJson.Default.GoneClaims)!;
            foreach (GoneClaim claim in _record.Claims.Where(claim => !claim.IsReleased)) _warnedOn.TryAdd(claim.Uid!, day);
            string[] expired = BackupExpiry.Expired(next.Pin(_left), count, isDamaged: false, periods);
            _left.RemoveAll(backup => expired.Contains(backup.Id));
        }

        private int Check(int day)
        {
            string place = $"seed {seed}, day {day}";
            string[] lost = [.. _lastBackupOf.Where(last => !_left.Exists(backup => backup.Id == last.Value)).Select(last => last.Key)];
            foreach (string uid in lost)
            {
                Assert.True(_warnedOn.TryGetValue(uid, out int warned) && day - warned >= 90, $"{place}: the last copy of {uid} is gone");
                _lastBackupOf.Remove(uid);
            }
            foreach (GoneClaim claim in _record.Claims.Where(claim => !claim.IsReleased))
            {
                Assert.True(day - _warnedOn[claim.Uid!] < 90, $"{place}: {claim.Uid} is held for too long");
                Assert.DoesNotContain(claim.Uid, _uids.Values);
            }
            return lost.Length;
        }
    }
}
