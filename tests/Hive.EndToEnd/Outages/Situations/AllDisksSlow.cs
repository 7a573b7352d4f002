using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class AllDisksSlow() : CommonDelay(
    "all-disks-slow", 60, "each sync of all queens and drones takes 0.3 to 8 s")
{
    protected override Task DelayAsync(Scene scene) => scene.Rack.AllSufferAsync(Trouble.SyncsSlow, async () =>
    {
        Task lasting = scene.LastAsync();
        bool isNamed = false;
        await scene.ExpectAsync(async () =>
        {
            // An idle cluster would not notice its disks.
            await scene.Rack.View.TryWriteAsync();
            await scene.PauseAsync(1);
            isNamed = isNamed || $"{await scene.Rack.View.WhyAsync(1)}".Contains("queen-slow-disk", StringComparison.Ordinal);
            if (!isNamed) return "`why` names no slow disk";
            return lasting.IsCompleted ? null : "the fault lasts";
        }, after: scene.Length);
        await lasting;
    });
}
