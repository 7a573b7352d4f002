using System.Collections.Immutable;
using System.Globalization;
using System.Net;

namespace Hive.Objects;

/// <summary>What one caller may ask of an Ingress on one node. Zero means no limit.</summary>
/// <param name="Burst">A caller that has rested may send this multiple of a rate at once.</param>
/// <param name="Concurrent">The requests that may be open at the same time.</param>
public sealed record CallerLimits(int PerSecond, int PerMinute, int Burst, int Concurrent, ImmutableArray<IPNetwork> Exempt)
{
    private const int UsualBurst = 5, Highest = 1_000_000;

    /// <summary>Returns null if the annotations set no limit. An invalid one stops the routes, because it asks for protection.</summary>
    internal static CallerLimits? Of(AnnotationReader reader)
    {
        int Count(string name)
        {
            if (reader.Text(name) is not { Length: > 0 } text || text is "false" or "off") return 0;
            if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count)) return Math.Min(count, Highest);
            reader.Refuse(name, "must be a whole number");
            return 0;
        }
        ImmutableArray<IPNetwork> Ranges(string name) => reader.Text(name) is "" or "false" or "off" ? [] : reader.Ranges(name);

        int burst = Count("limit-burst-multiplier") is > 0 and var given ? given : UsualBurst;
        ImmutableArray<IPNetwork> exempt = [.. Ranges("limit-allowlist"), .. Ranges("limit-whitelist")];
        var limits = new CallerLimits(Count("limit-rps"), Count("limit-rpm"), burst, Count("limit-connections"), exempt);
        return limits is { PerSecond: 0, PerMinute: 0, Concurrent: 0 } ? null : limits;
    }
}
