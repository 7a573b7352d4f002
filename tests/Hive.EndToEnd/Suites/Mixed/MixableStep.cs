using Hive.EndToEnd.Failovers;
using Hive.EndToEnd.Shop;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Suites;

/// <summary>What may overlap a step in the mixed suite.</summary>
internal enum Overlap
{
    /// <summary>Nothing. The step cannot be taken up again after an interruption, or a second fault could destroy data.</summary>
    Never,

    /// <summary>Timed faults. They may make the step's commands or waits fail, and it is then healed and repeated alone.</summary>
    WithTimedFaults,

    /// <summary>Any step that allows it. A timed fault expects nothing, and heals by itself.</summary>
    IsTimedFault,
}

/// <summary>What a step gets in the mixed suite.</summary>
/// <param name="IsAlone">False if other steps overlap it.</param>
internal sealed record Turn(StandbyShop Shop, int Seed, bool IsAlone, Action<string> Say, CancellationToken Cancellation)
{
    public Owner Owner => Shop.Owner;

    public Rack Rack => Shop.Owner.Rack;
}

/// <summary>A step that also runs in the mixed suite, beside the shop on volumes with a standby.</summary>
internal abstract record MixableStep(string Name) : Step(Name)
{
    public Overlap Overlap { get; init; } = Overlap.WithTimedFaults;

    /// <summary>False if each order of the visitor must succeed while the step runs alone.</summary>
    public abstract bool MayFailOrders { get; }

    /// <summary>True if the owner takes the database back in time.</summary>
    public virtual bool UndoesOrders => false;

    /// <summary>Causes the fault or types the commands, checks the result, and ends the fault.</summary>
    public abstract Task MixAsync(Turn turn);

    /// <summary>Heals a step that has failed beside a fault, and runs it alone. A lasting failure shows again.</summary>
    /// <param name="settleAsync">Waits until the cluster is whole.</param>
    public async Task RepeatAloneAsync(Turn turn, Func<Task> settleAsync)
    {
        await HealAsync(turn);
        await settleAsync();
        await MixAsync(turn with { IsAlone = true });
    }

    /// <summary>
    /// Does what an owner does after other faults have made <see cref="MixAsync"/> fail at any point.
    /// All faults have ended, and all nodes are ready. It must succeed. It also checks what the step has
    /// stored during the faults, because the repetition stores something new.
    /// </summary>
    protected abstract Task HealAsync(Turn turn);
}
