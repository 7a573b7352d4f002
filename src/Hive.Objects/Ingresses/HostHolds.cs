namespace Hive.Objects;

/// <summary>The claim of a namespace to a host or a wildcard.</summary>
/// <param name="UnusedSince">In Unix seconds. Zero while an Ingress of the namespace names the host.</param>
public sealed record HostHold(string Host, string Namespace, long UnusedSince = 0)
{
    /// <summary>No host ends with this, so earlier releases keep such a line and give it no effect.</summary>
    private const string OfRoute = "/route";

    /// <summary>
    /// Returns the form that records who has served a host on a Gateway. The Gateway's namespace holds the
    /// hosts of all its routes for their certificates, so the plain hold cannot tell that.
    /// </summary>
    public HostHold AsOfRoute() => this with { Host = Host + OfRoute };

    /// <summary>Reverses <see cref="AsOfRoute"/>. Returns null for a plain hold.</summary>
    public HostHold? FromRoute() => Host.EndsWith(OfRoute, StringComparison.Ordinal) ? this with { Host = Host[..^OfRoute.Length] } : null;
}

/// <summary>Which namespaces hold which hosts. The age of an Ingress cannot tell this, because an old one can get new hosts.</summary>
public sealed class HostHolds(IReadOnlyList<HostHold> all)
{
    public const string Key = "hosts";

    private readonly ILookup<string, string> _byHost = all.ToLookup(hold => hold.Host, hold => hold.Namespace);

    public static HostHolds None { get; } = new([]);

    public IReadOnlyList<HostHold> All => all;

    private ILookup<string, string> ByWildcard => field ??= all.ToLookup(hold => WildcardOver(hold.Host), hold => hold.Namespace);

    public static HostHolds Read(Secret secret) => new([.. IngressCertificate.TextOf(secret, Key).Split('\n')
        .Select(line => line.Split(' ') is [var host, var space, var time] && long.TryParse(time, out long since)
            ? new HostHold(host, space, since)
            : null)
        .OfType<HostHold>()]);

    public static string WildcardOver(string host) => host.Split('.', 2) is [_, var parent] ? $"*.{parent}" : "";

    /// <summary>The wildcards whose holder owns the host, the nearest first. One over a top-level domain holds nothing.</summary>
    public static IEnumerable<string> WildcardsOver(string host)
    {
        string[] labels = host.Split('.');
        for (int skipped = 1; skipped <= labels.Length - 2; skipped++) yield return "*." + string.Join('.', labels[skipped..]);
    }

    /// <summary>
    /// How long an unused hold lasts. The next holder could inherit a validation, which an authority reuses for
    /// 30 days after an order of up to a day. That is harmless only if the self-check shows that it would pass one.
    /// </summary>
    public static TimeSpan LapseOf(string host, ClusterSettings settings)
    {
        bool isCheckedByName = settings.Get(AcmeSettings.SelfCheck) == "names";
        bool mayBePrivate = settings.Get(AcmeSettings.DnsZones).Any(zone => DnsNames.IsIn(host, zone.Name));
        return TimeSpan.FromDays(isCheckedByName && !mayBePrivate ? 7 : 31);
    }

    /// <summary>The holders of a host, or else those of the wildcard over it.</summary>
    public IEnumerable<string> Of(string host) => _byHost[_byHost.Contains(host) ? host : WildcardOver(host)];

    /// <summary>False if only other namespaces hold the host.</summary>
    public bool Allows(string host, string space) => !Of(host).Any() || Of(host).Contains(space);

    /// <summary>True for a wildcard that matches a host of another namespace.</summary>
    public bool CoversOthers(string wildcard, string space) => ByWildcard[wildcard].Any(holder => holder != space);

    public string ToText() =>
        string.Join('\n', all.Select(hold => FormattableString.Invariant($"{hold.Host} {hold.Namespace} {hold.UnusedSince}")));
}
