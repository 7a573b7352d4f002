using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class PortCut() : MachineFault(
    "port-cut", "a queen loses the port of its peers, or a drone the port of the API")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) => scene.SufferAsync(Trouble.PortCut, meanwhile);
}
