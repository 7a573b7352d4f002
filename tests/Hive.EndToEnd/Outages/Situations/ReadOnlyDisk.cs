using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class ReadOnlyDisk() : MachineFault(
    "read-only-disk", "the disk refuses writes until the machine is started again")
{
    protected override async Task SufferAsync(Scene scene, Func<Task> meanwhile)
    {
        await scene.SufferAsync(Trouble.DiskReadOnly, meanwhile);
        await scene.SufferAsync(Trouble.PowerOff, () => scene.PauseAsync(1));
    }
}
