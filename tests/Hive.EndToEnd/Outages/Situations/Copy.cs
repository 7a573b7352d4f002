using Hive.EndToEnd.Outages.Suite;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class Copy() : MachineFault(
    "copy", "a copy of the disk starts at another address, and must run no pod")
{
    protected override async Task SufferAsync(Scene scene, Func<Task> meanwhile)
    {
        await scene.Rack.RunCopyAsync(scene.Machine, scene.Parts, async copy =>
        {
            await meanwhile();
            string servers = (await copy.RunAsync("pgrep -a httpd")).Output;
            if (scene.IsAlone && servers.Length > 0) throw new InvalidOperationException($"the copy runs pods: {servers}");
        });
    }
}
