using System.Globalization;
using Hive.Queen;

namespace Hive.Hosting.AsEtcd;

/// <summary>Applies <c>--election-timeout</c>. A bad value is only a warning, because earlier releases accepted any.</summary>
internal static class ElectionFlag
{
    private const string Name = "election-timeout";

    /// <summary>The limit of etcd.</summary>
    private const long MostMilliseconds = 50_000;

    public static QueenLimits Apply(EtcdFlags flags, QueenLimits limits)
    {
        if (!flags.Has(Name)) return limits;
        long least = (long)(limits.Tick * limits.ElectionTicks).TotalMilliseconds;
        bool isNumber = long.TryParse(flags[Name], CultureInfo.InvariantCulture, out long given);
        long used = isNumber ? Math.Clamp(given, least, MostMilliseconds) : least;
        if (used != given)
        {
            flags.Warnings.Add(flags.Wrong(Name, $"Hive takes {least} to {MostMilliseconds} ms, and uses {used}").Message);
        }
        var timeout = TimeSpan.FromMilliseconds(used);
        return limits with
        {
            ElectionTicks = (int)(timeout / limits.Tick),
            // This is the formula of etcd.
            RequestTimeout = Longer(limits.RequestTimeout, TimeSpan.FromSeconds(5) + (2 * timeout)),
            // A connection that is closed earlier would start the election.
            PeerSilence = Longer(limits.PeerSilence, 1.5 * timeout),
        };
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
