using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>A situation that delays all machines alike. No session of a drone may end.</summary>
public abstract class CommonDelay(string name, int seconds, string description) : Situation(name, seconds, description)
{
    /// <summary>A session may end only when the last slow write has completed, and its time-out has passed.</summary>
    private const int AftermathSeconds = 15;

    public sealed override bool MayBeCombined => false;

    public sealed override async Task RunAsync(Scene scene)
    {
        string[] before = await SessionsAsync(scene);
        await DelayAsync(scene);
        await scene.PauseAsync(AftermathSeconds);
        int ended = before.Except(await SessionsAsync(scene)).Count();
        if (ended > 0) throw new InvalidOperationException($"{ended} of {before.Length} sessions have ended");
        scene.Say("no session has ended");
    }

    protected abstract Task DelayAsync(Scene scene);

    private static async Task<string[]> SessionsAsync(Scene scene)
    {
        string[] sessions = [];
        await Wait.UntilAsync(async () =>
        {
            sessions = await scene.Rack.View.SessionsAsync() ?? [];
            return sessions.Length == Rack.Size ? null : "a drone has no session";
        }, scene.Cancellation);
        return sessions;
    }
}
