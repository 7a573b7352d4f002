using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class Pause() : MachineFault(
    "pause", "the process is stopped, and its kernel goes on accepting connections")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) => scene.SufferAsync(Trouble.Paused, meanwhile);
}
