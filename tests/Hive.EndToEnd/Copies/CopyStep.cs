using Hive.EndToEnd.Suites;

namespace Hive.EndToEnd.Copies;

/// <summary>One thing that is done to the busy databases. In the mixed suite, they exist only during the step.</summary>
internal sealed record CopyStep(string Name, Func<CopiesRun, Task> RunAsync) : MixableStep(Name)
{
    public bool KillsDrone { get; init; }

    public override bool MayFailOrders => KillsDrone;

    public override async Task MixAsync(Turn turn)
    {
        using var run = new CopiesRun(turn.Rack, turn.Say) { IsBesideShop = true };
        await run.StartAsync(scale: 1, volumesFolder: null);
        await run.AllowLongPausesAsync();
        await RunAsync(run);
        await RemoveAsync(turn);
    }

    protected override Task HealAsync(Turn turn) => RemoveAsync(turn);

    private static async Task RemoveAsync(Turn turn) => (await turn.Rack.KubectlAsync(null, "delete", "pods,pvc", "--all")).Must();
}
