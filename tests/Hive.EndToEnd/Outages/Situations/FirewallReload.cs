using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class FirewallReload() : Situation(
    "firewall-reload", 10, "all rules of a machine's firewall are removed")
{
    public override async Task RunAsync(Scene scene)
    {
        await scene.Machine.SufferAsync(Trouble.FirewallFlushed, () => Task.CompletedTask);
        await scene.LastAsync();
    }
}
