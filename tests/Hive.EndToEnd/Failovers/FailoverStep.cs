using Hive.EndToEnd.Outages.Suite;

namespace Hive.EndToEnd.Failovers;

/// <summary>One fault or command, with what it may cost.</summary>
/// <param name="OutageSeconds">The longest time without a successful order.</param>
/// <param name="LossSeconds">The longest time from the first lost order to the last. Zero allows no loss.</param>
internal sealed record FailoverStep(string Name, int OutageSeconds, int LossSeconds, Func<StandbyShop, Task> RunAsync)
{
    private static readonly FailoverStep[] Seeded =
    [
        new("primary-power", 30, 15, shop => MachineFaults.CutPowerAsync(shop, shop.Primary, inTransfer: false)),
        new("primary-power-in-transfer", 30, 15, shop => MachineFaults.CutPowerAsync(shop, shop.Primary, inTransfer: true)),
        new("primary-partition", 30, 15, shop => MachineFaults.SufferAsync(shop, shop.Primary, Trouble.Unplugged)),
        new("primary-disk-full", 30, 15, shop => MachineFaults.SufferAsync(shop, shop.Primary, Trouble.DiskFull)),
        new("standby-power", 30, 0, shop => MachineFaults.CutPowerAsync(shop, shop.Standby, inTransfer: false)),
        new("standby-power-in-transfer", 30, 0, shop => MachineFaults.CutPowerAsync(shop, shop.Standby, inTransfer: true)),
        new("standby-partition", 30, 0, shop => MachineFaults.SufferAsync(shop, shop.Standby, Trouble.Unplugged)),
        new("standby-disk-full", 30, 0, shop => MachineFaults.SufferAsync(shop, shop.Standby, Trouble.DiskFull)),
        new("late-standby", 60, 120, MachineFaults.FailWithLateStandbyAsync),
        new("restart-drone", 30, 0, MachineFaults.RestartDroneAsync),
        new("shutdown", 30, 0, MachineFaults.ShutDownAsync),
        new("drain", 30, 0, VolumeWork.DrainAsync),
        new("move-to-standby", 30, 0, shop => VolumeWork.MoveAsync(shop, shop.Standby)),
        new("move-to-third", 30, 0, shop => VolumeWork.MoveAsync(shop, shop.Third)),
        new("change-class", 30, 0, VolumeWork.ChangeClassAsync),
        new("undo-migration", 60, 15, VolumeWork.UndoMigrationAsync),
        new("use-like-local", 5, 0, VolumeWork.UseLikeLocalAsync),
    ];

    /// <summary>The further steps take minutes, and run only by their names.</summary>
    public static IReadOnlyList<FailoverStep> All { get; } =
    [
        .. Seeded,
        new("size-limits", 30, 0, SizeLimits.RunAsync),
        new("interrupted-undo", 60, 600, InterruptedUndo.RunAsync),
        new("rolling-undo", 30, 0, RollingUndo.RunAsync),
        new("two-claims", 30, 15, TwoClaims.RunAsync),
        new("restore-node", 30, 15, Restores.RestoreNodeAsync),
        new("restore-cluster", 600, 600, Restores.RestoreClusterAsync),
    ];

    /// <summary>The seeded steps in a random order, again and again.</summary>
    public static IEnumerable<FailoverStep> Draw(int seed)
    {
        var random = new Random(seed);
        return Enumerable.Repeat(Seeded, int.MaxValue).SelectMany(steps => steps.OrderBy(_ => random.Next()));
    }
}
