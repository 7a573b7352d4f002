using System.Threading.Channels;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>Keeps the queens informed of this node's CSI drivers, and of the volumes that must not be detached from it.</summary>
internal sealed class CsiReporter(IStorageLink link, CsiRegistry registry, CsiMounts mounts, DroneOptions options)
{
    /// <summary>The objects are compared this often, because a Node that is deleted takes them along.</summary>
    private static readonly TimeSpan CompareEvery = TimeSpan.FromMinutes(1), RetryAfter = TimeSpan.FromSeconds(1);
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);
    private readonly Gates _gate = new();

    public void ReportSoon() => _changes.Writer.TryWrite(true);

    /// <exception cref="VolumeException">The queens may not know the present state.</exception>
    public Task ReportAsync(CancellationToken cancellation) => _gate.RunAsync("", async () =>
    {
        IReadOnlyList<CsiDriver> drivers = registry.All;
        var storage = new NodeStorage([.. drivers.Select(driver => driver.Entry)],
            drivers.SelectMany(driver => driver.Topology).Aggregate(StringMap.Empty, (all, label) => all.With(label.Key, label.Value)),
            [.. mounts.All.Where(mount => mount.IsAttached).Select(mount => mount.Identity).Distinct().Order(StringComparer.Ordinal)]);
        mounts.MarkUsed();
        VolumeException.Demand(await link.ReportStorageAsync(options.NodeName, storage, cancellation),
            "the node cannot report its volumes");
    });

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        // The first pause lets the drivers of a restarted drone register, so that they are not removed for a moment.
        await using ITimer timer = options.Clock.CreateTimer(_ => ReportSoon(), null, RetryAfter * 5, CompareEvery);
        for (string told = ""; await run.IdleAsync(_changes.Reader.ReadAsync(run.Cancellation));)
        {
            try
            {
                if (mounts.WasUsed || registry.All.Count > 0) await ReportAsync(run.Cancellation);
                told = "";
            }
            catch (IOException failure)
            {
                if (failure.Message != told) options.Log.Notice(told = failure.Message);
                await run.PauseAsync(RetryAfter);
                ReportSoon();
            }
        }
    }
}
