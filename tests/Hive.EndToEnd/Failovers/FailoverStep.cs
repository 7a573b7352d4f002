using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Failovers;

/// <summary>One fault or command, with what it may cost.</summary>
/// <param name="OutageSeconds">The longest time without a successful order.</param>
/// <param name="LossSeconds">The longest time from the first lost order to the last. Zero allows no loss.</param>
internal sealed record FailoverStep(string Name, int OutageSeconds, int LossSeconds, Func<StandbyShop, Task> RunAsync) : MixableStep(Name)
{
    private const Overlap Alone = Overlap.Never;

    private static readonly FailoverStep[] Seeded =
    [
        new("primary-power", 30, 15, shop => MachineFaults.CutPowerAsync(shop, shop.Primary, inTransfer: false)),
        new("primary-power-in-transfer", 30, 15, shop => MachineFaults.CutPowerAsync(shop, shop.Primary, inTransfer: true))
        {
            Overlap = Alone,
        },
        new("primary-partition", 30, 15, shop => MachineFaults.SufferAsync(shop, shop.Primary, Trouble.Unplugged)),
        new("primary-disk-full", 30, 15, shop => MachineFaults.SufferAsync(shop, shop.Primary, Trouble.DiskFull)),
        new("standby-power", 30, 0, shop => MachineFaults.CutPowerAsync(shop, shop.Standby, inTransfer: false)),
        new("standby-power-in-transfer", 30, 0, shop => MachineFaults.CutPowerAsync(shop, shop.Standby, inTransfer: true))
        {
            Overlap = Alone,
        },
        new("standby-partition", 30, 0, shop => MachineFaults.SufferAsync(shop, shop.Standby, Trouble.Unplugged)),
        new("standby-disk-full", 30, 0, shop => MachineFaults.SufferAsync(shop, shop.Standby, Trouble.DiskFull)),
        new("late-standby", 60, 120, MachineFaults.FailWithLateStandbyAsync) { Overlap = Alone },
        new("restart-drone", 30, 0, MachineFaults.RestartDroneAsync),
        new("shutdown", 30, 0, MachineFaults.ShutDownAsync),
        new("drain", 30, 0, VolumeWork.DrainAsync),
        new("move-to-standby", 30, 0, shop => VolumeWork.MoveAsync(shop, shop.Standby)),
        new("move-to-third", 30, 0, shop => VolumeWork.MoveAsync(shop, shop.Third)),
        new("change-class", 30, 0, VolumeWork.ChangeClassAsync),
        new("undo-migration", 60, 15, VolumeWork.UndoMigrationAsync) { Overlap = Alone, IsUndo = true },
        new("use-like-local", 5, 0, VolumeWork.UseLikeLocalAsync) { Overlap = Alone },
    ];

    /// <summary>These take minutes. In this suite, they run only by their names.</summary>
    private static readonly FailoverStep[] Long =
    [
        new("size-limits", 30, 0, SizeLimits.RunAsync),
        new("damaged-block", 30, 0, DamagedBlock.RunAsync),
        new("interrupted-undo", 60, 600, InterruptedUndo.RunAsync) { IsUndo = true },
        new("rolling-undo", 30, 0, RollingUndo.RunAsync),
        new("return-to-class", 30, 0, VolumeWork.ReturnToClassAsync),
        new("change-class-without-standby", 60, 0, VolumeWork.ChangeClassWithoutStandbyAsync),
        new("two-claims", 30, 15, TwoClaims.RunAsync),
        new("restore-node", 30, 15, Restores.RestoreNodeAsync),
        new("restore-cluster", 600, 600, Restores.RestoreClusterAsync),
    ];

    public static IReadOnlyList<FailoverStep> All { get; } =
        [.. Seeded, .. Long.Select(step => step with { IsDrawn = false, Overlap = Alone })];

    public bool IsUndo { get; init; }

    public override bool UndoesOrders => IsUndo;

    public override bool MayFailOrders => true;

    public override Task MixAsync(Turn turn) => RunAsync(turn.Shop);

    /// <summary>The leader finishes a move by itself. Only a change of the class can stop halfway, between its two commands.</summary>
    protected override Task HealAsync(Turn turn) => turn.Shop.SetClassAsync("standby");
}
