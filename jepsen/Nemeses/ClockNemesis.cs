using System.Globalization;
using Hive.Jepsen.Members;

namespace Hive.Jepsen.Nemeses;

/// <summary>
/// Sets the wall clock of one member or of all members wrong, either once or back and forth all the
/// time. <see cref="MemberNeeds.FalseClocks"/> describes which clocks change.
/// </summary>
/// <param name="shortest">The smallest jump. Each order of magnitude up to <paramref name="longest"/> is equally likely.</param>
public sealed class ClockNemesis(string name, TimeSpan shortest, TimeSpan longest, bool strobes) : INemesis
{
    private static readonly TimeSpan StrobePause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Hour = TimeSpan.FromHours(1), Decades = TimeSpan.FromDays(20 * 365);

    /// <summary>A leap can go beyond the validity of every certificate, in both directions.</summary>
    public static IEnumerable<INemesis> All =>
    [
        new ClockNemesis("clock-jump", Second, Hour, strobes: false),
        new ClockNemesis("clock-strobe", Second, Hour, strobes: true),
        new ClockNemesis("clock-leap", Hour, Decades, strobes: false),
    ];

    public string Name => name;

    public MemberNeeds Needs => MemberNeeds.FalseClocks;

    public bool NeedsRecovery => false;

    public Task<Fault> BeginAsync(FaultContext context)
    {
        Random random = context.Random;
        TimeSpan off = shortest * Math.Pow(longest / shortest, random.NextDouble()) * (random.Next(2) == 0 ? 1 : -1);
        int[] victims = random.Next(3) == 0 ? [.. Enumerable.Range(0, context.Cluster.Size)] : [context.Victim];
        string what = string.Create(CultureInfo.InvariantCulture,
            $"clock of {FaultContext.Names(victims)} off by {off.TotalSeconds:0} s{(strobes ? ", forth and back" : "")}");
        var stop = new CancellationTokenSource();
        Set(off);
        Task strobing = strobes ? StrobeAsync(Set, off, stop.Token) : Task.CompletedTask;
        return Task.FromResult(new Fault(what, async () =>
        {
            await stop.CancelAsync();
            await strobing;
            stop.Dispose();
            Set(TimeSpan.Zero);
        }));

        void Set(TimeSpan by)
        {
            foreach (int victim in victims) context.Cluster.SetClock(victim, by);
        }
    }

    private static async Task StrobeAsync(Action<TimeSpan> set, TimeSpan off, CancellationToken stop)
    {
        for (bool wrong = false; !stop.IsCancellationRequested; wrong = !wrong)
        {
            set(wrong ? off : TimeSpan.Zero);
            await Task.Delay(StrobePause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
