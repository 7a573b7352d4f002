using Hive.EndToEnd.Shop.Steps;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Shop;

/// <summary>One thing that an owner does or suffers. No step may cost an acknowledged order.</summary>
/// <param name="OutageSeconds">The longest time from its first failed request to its last. Zero allows no failure.</param>
/// <param name="ActAsync">Gets a machine that the seed has chosen.</param>
internal sealed record ShopStep(string Name, int OutageSeconds, Func<Owner, Machine, Task> ActAsync) : MixableStep(Name)
{
    private const Overlap Alone = Overlap.Never;

    public static IReadOnlyList<ShopStep> All { get; } =
    [
        new("ship-new-tag", 0, (owner, _) => Shipping.GoodAsync(owner, tag: null)),
        new("ship-same-tag", 0, (owner, _) => Shipping.GoodAsync(owner, owner.Release.Tag)),
        new("ship-broken-new-tag", 0, (owner, _) => Shipping.BrokenAsync(owner, tag: null)),
        new("ship-broken-same-tag", 0, (owner, _) => Shipping.BrokenAsync(owner, owner.Release.Tag)),
        new("ship-while-a-node-is-away", 60, Shipping.WhileAwayAsync),
        new("roll-back", 0, (owner, _) => Shipping.RollBackAsync(owner)),
        new("back-up", 0, (owner, _) => Disasters.BackUpAndVerifyAsync(owner)),
        new("lose-a-machine", 180, Disasters.LoseMachineAsync) { EndsServing = false, Overlap = Alone, NeedsLocalVolumes = true },
        new("lose-all-machines", 240, (owner, _) => Disasters.LoseAllAsync(owner)) { EndsServing = false, Overlap = Alone },
        new("change-secret", 0, (owner, _) => Upkeep.ChangeSecretAsync(owner)),
        new("call-as-a-tunnel", 0, (owner, _) => AddressMoves.CallServiceAsync(owner)),
        new("holder-is-drained", 0, (owner, _) => AddressMoves.DrainAsync(owner)),
        new("holder-loses-power", AddressMoves.BackWithinSeconds, (owner, _) => AddressMoves.CutPowerAsync(owner)) { EndsServing = false },
        new("holder-loses-its-drone", 15, (owner, _) => AddressMoves.KillDroneAsync(owner)) { EndsServing = false },
        new("worst-editor", 0, WorstEditor.RunAsync),
        new("restart-worker", 0, async (owner, _) => (await owner.RestartAsync("worker")).Must()),
        new("restart-database", 30, (owner, _) => Upkeep.RestartDatabaseAsync(owner)),
        new("run-on-a-lone-node", 60, Upkeep.RunOnLoneNodeAsync) { EndsServing = false },
        new("port-is-taken", 60, FrontDoorFaults.TakePortAsync) { EndsServing = false, Overlap = Alone },
        new("renewal-fails", 0, (owner, _) => FrontDoorFaults.FailRenewalAsync(owner)) { Overlap = Alone },
        new("upgrade", 180, ProgramUpgrades.GoodAsync) { Overlap = Alone },
        new("upgrade-to-broken", 120, ProgramUpgrades.BrokenAsync) { EndsServing = false, Overlap = Alone },
        new("upgrade-to-broken-runtime", 120, ProgramUpgrades.BrokenRuntimeAsync) { EndsServing = false, Overlap = Alone },
        new("drain", 60, Upkeep.DrainAsync) { EndsServing = false },
        new("reboot", 90, (_, machine) => Upkeep.RebootAsync(machine)) { EndsServing = false },
        new("power-cut", 90, Upkeep.CutPowerAsync) { EndsServing = false },
    ];

    /// <summary>True if its last command says that the shop serves. The very next visits must then succeed.</summary>
    public bool EndsServing { get; init; } = true;

    /// <summary>True if a standby would spare the owner this step. The mixed suite then changes the volumes' class for it.</summary>
    public bool NeedsLocalVolumes { get; init; }

    public override bool MayFailOrders => OutageSeconds > 0;

    public Task RunAsync(Owner owner, int seed) => ActAsync(owner, owner.Rack.Machines[seed % Rack.Size]);

    public override async Task MixAsync(Turn turn)
    {
        if (NeedsLocalVolumes) await turn.Shop.SetClassAsync("local");
        await RunAsync(turn.Owner, turn.Seed);
        if (EndsServing && turn.IsAlone) await turn.Shop.Visitor.MustBeServedAsync(turn.Owner.ExpectedAnswer);
        if (NeedsLocalVolumes) await turn.Shop.SetClassAsync("standby");
    }

    protected override Task HealAsync(Turn turn) => Upkeep.TidyUpAsync(turn.Owner);
}
