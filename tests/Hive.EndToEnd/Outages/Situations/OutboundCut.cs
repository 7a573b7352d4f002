using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class OutboundCut() : MachineFault(
    "outbound-cut", "the others can call a machine, but it cannot call them")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) => scene.SufferAsync(Trouble.OutboundCut, meanwhile);
}
