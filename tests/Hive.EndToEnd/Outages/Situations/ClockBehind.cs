using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class ClockBehind() : Situation(
    "clock-behind", 20, "a machine starts with a clock that is two days behind, as one without a battery does")
{
    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.ClockBehind, async () =>
    {
        await scene.Machine.SufferAsync(Trouble.PowerOff, () => scene.PauseAsync(2));
        await scene.LastAsync();
    });
}
