using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Failovers;

/// <summary>One fault hits the primary or the standby. A second event begins before the first fault has healed.</summary>
internal sealed class FaultPair(StandbyShop shop, int seed, Action<string> say)
{
    private static readonly Trouble[] Faults =
        [Trouble.PowerOff, Trouble.PowerOff, Trouble.Unplugged, Trouble.DiskFull, Trouble.DroneKilled];

    private readonly Random _random = new(seed);

    public async Task RunAsync()
    {
        Machine first = Pick([shop.Primary, shop.Primary, shop.Standby]);
        Trouble fault = Pick(Faults);
        TimeSpan lead = DrawSeconds(0, 25);
        TimeSpan overlap = DrawSeconds(5, 20);
        Func<Task> second = DrawSecondEvent(first);
        bool acceptsOffer = _random.Next(2) == 0;

        Task later = Task.CompletedTask;
        await SufferAsync(first, fault, async () =>
        {
            await Task.Delay(lead);
            later = second();
            await Task.Delay(overlap);
            if (acceptsOffer) await AcceptOfferAsync();
        });
        await later;
        await shop.UntilAsync(shop.Owner.Rack.View.QueensProblemAsync);
        await shop.Owner.UncordonAllAsync();
    }

    /// <summary>A command may fail under the first fault. Only the data judges it.</summary>
    private Func<Task> DrawSecondEvent(Machine first)
    {
        Machine other = Pick([.. shop.Owner.Rack.Machines.Where(machine => machine != first)]);
        Trouble fault = Pick(Faults);
        TimeSpan length = DrawSeconds(5, 30);
        return _random.Next(6) switch
        {
            0 => () => shop.Owner.TypeAsync("node", "drain", other.Node, "--timeout", "40s"),
            _ => () => SufferAsync(other, fault, () => Task.Delay(length)),
        };
    }

    private async Task SufferAsync(Machine machine, Trouble fault, Func<Task> meanwhile)
    {
        say($"{machine.Node} gets {fault}");
        await machine.SufferAsync(fault, meanwhile, fault == Trouble.DiskFull ? Parts.Drone : Parts.Both);
        say($"{machine.Node} is rid of {fault}");
    }

    /// <summary>The command fails if the queens have lost their majority meanwhile.</summary>
    private async Task AcceptOfferAsync()
    {
        if (await shop.RecordAsync() is not { Problem.Offer: { } node }) return;
        await shop.Owner.TypeAsync("volume", "failover", StandbyShop.Orders, "--to", node, "--yes", "-n", Shop.Owner.Namespace);
    }

    private T Pick<T>(T[] choices) => choices[_random.Next(choices.Length)];

    private TimeSpan DrawSeconds(int least, int most) => TimeSpan.FromSeconds(_random.Next(least, most + 1));
}
