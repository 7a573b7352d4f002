using Hive.Client.Connections;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>Does the work of <see cref="QueenPool.KeepSpareAsync"/> in steps that have a deadline.</summary>
public static class SpareConnection
{
    public static BackgroundLoop Loop(QueenPool pool) => new("spare-connection", async run =>
    {
        while (true)
        {
            await run.PauseAsync(QueenPool.NextSparePause());
            await pool.UseSpareAsync(run.Cancellation);
        }
    });
}
