using Hive.Backups;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>Which backups are deleted. These tests need no process.</summary>
public sealed class ExpiryTests
{
    private const long Large = 40 << 20, Small = 5000;

    private static readonly (string Namespace, string Claim)[] Claims = [("a", "x"), ("a", "y"), ("b", "x"), ("c", "x")];

    [Fact]
    public void Failed_attempts_push_out_only_each_other() =>
        Assert.Equal(["2", "3"], BackupExpiry.Expired([.. Enumerable.Range(0, 7).Select(at => Of(at, Large, at >= 2))], 3, false));

    [Theory]
    [InlineData(0)]
    [InlineData(Small)]
    public void Last_copy_with_data_stays_until_the_claim_has_data_again_or_is_gone(long rest)
    {
        BackupFacts[] emptied = [Of(0, Large), Of(1, Large), Of(2, rest), Of(3, rest)];

        Assert.Equal(["0", "2"], BackupExpiry.Expired(emptied, 1, false));
        Assert.Equal(["0", "1", "2", "3"], BackupExpiry.Expired([.. emptied, Of(4, Large / 2)], 1, false));
        Assert.Equal(["0", "1", "2", "3"], BackupExpiry.Expired([.. emptied, new("4", true, [])], 1, false));
    }

    [Fact]
    public void Pinned_backup_stays() =>
        Assert.Equal(["1"], BackupExpiry.Expired([Of(0, Large) with { IsPinned = true }, Of(1, Large), Of(2, Large)], 1, false));

    /// <summary>Expires after each backup, and compares what is left with all backups that were ever made.</summary>
    [Fact]
    public void Any_history_keeps_its_good_copies_in_a_bounded_number_of_backups()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            int count = random.Next(1, 4);
            List<BackupFacts> ever = [], left = [];
            foreach (BackupFacts made in History(random).Take(80))
            {
                ever.Add(made);
                left.Add(made);
                bool isDamaged = random.Next(5) == 0;
                string[] expired = BackupExpiry.Expired(left, count, isDamaged);
                left.RemoveAll(backup => expired.Contains(backup.Id));

                string place = $"seed {seed}, backup {made.Id}";
                Assert.True(Needed(ever, count).All(left.Contains), $"{place}: a needed backup is gone");
                int bound = (count * (2 + Claims.DistinctBy(claim => claim.Namespace).Count())) + (2 * Claims.Length);
                Assert.True(isDamaged ? expired.Length == 0 : left.Count <= bound, $"{place}: {left.Count} are left");
                Assert.True(BackupExpiry.Expired(left, count, isDamaged).Length == 0, $"{place}: a second expiry deletes more");
            }
        }
    }

    private static IEnumerable<BackupFacts> Needed(List<BackupFacts> ever, int count)
    {
        IEnumerable<BackupFacts> needed = [.. ever.TakeLast(count), .. ever.Where(backup => backup.IsComplete).TakeLast(count)];
        foreach ((int at, (string space, _)) in Claims.Index())
        {
            needed = needed
                .Concat(ever.Where(backup => !backup.Copies.Any(copy => copy.HasFailed && copy.Namespace == space)).TakeLast(count))
                .Concat(ever.Where(backup => backup.Copies[at].Bytes > 0).TakeLast(1))
                .Concat(ever.Where(backup => backup.Copies[at].Bytes == Large).TakeLast(1));
        }
        return needed;
    }

    /// <summary>Claims grow, become empty and fail, each for some time. A failed copy has the size of the one before it.</summary>
    private static IEnumerable<BackupFacts> History(Random random)
    {
        int calm = random.Next(3, 30);
        long[] sizes = [0, Small, Large];
        CopyFacts[] copies = [.. Claims.Select(claim => new CopyFacts(claim.Namespace, claim.Claim, Large))];
        for (int number = 0; ; number++)
        {
            copies = [.. copies.Select(copy => random.Next(calm) switch
            {
                0 => copy with { HasFailed = true },
                1 => copy with { HasFailed = false, Bytes = sizes[random.Next(sizes.Length)] },
                _ => copy,
            })];
            yield return new BackupFacts($"{number}", !copies.Any(copy => copy.HasFailed), copies);
        }
    }

    private static BackupFacts Of(int number, long bytes, bool hasFailed = false) =>
        new($"{number}", !hasFailed, [new CopyFacts("shop", "data", bytes, hasFailed)]);
}
