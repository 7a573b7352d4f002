using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class ClockAhead() : Situation(
    "clock-ahead", 5, "the leader's clock is two hours ahead and right again; then a machine dies")
{
    public override async Task RunAsync(Scene scene)
    {
        await scene.Leader.SufferAsync(Trouble.ClockAhead, scene.LastAsync);
        await scene.PauseAsync(2);
        await scene.DieAsync();
    }
}
