using System.Collections.Immutable;
using System.Net;

namespace Hive.Objects;

/// <summary>What annotations and policy objects ask of the proxy, for a Gateway, an HTTPRoute, or a route at one Gateway.</summary>
public sealed record RouteProtection
{
    private const string OfLoadBalancers = "service.beta.kubernetes.io/load-balancer-source-ranges";

    private static readonly ImmutableArray<IPNetwork> Everywhere = [IPNetwork.Parse("0.0.0.0/0"), IPNetwork.Parse("::/0")];

    public static RouteProtection None { get; } = new();

    /// <inheritdoc cref="IngressOptions.Allowed"/>
    public ImmutableArray<IPNetwork> Allowed { get; init; } = [];

    public ImmutableArray<IPNetwork> Denied { get; init; } = [];

    /// <summary>The protections that Hive cannot give, in words.</summary>
    public ImmutableArray<string> Unmet { get; init; } = [];

    /// <summary>The <see cref="PolicyEntry.Version"/> of each policy object among <see cref="Unmet"/>.</summary>
    internal ImmutableArray<string> PolicyVersions { get; init; } = [];

    /// <summary>True if the route is served in spite of <see cref="Unmet"/>, because version 0.3.0 has served it as it is.</summary>
    public bool IsTolerated { get; init; }

    public bool IsClosed => !Unmet.IsEmpty && !IsTolerated;

    public bool HasRanges => !Allowed.IsEmpty || !Denied.IsEmpty;

    /// <summary>Says what happens to the route, and what to do. Null if Hive gives all that is asked.</summary>
    public string? Problem => Unmet.IsEmpty ? null : IsTolerated
        ? $"Hive serves it without this protection, and closes it at its next change: {string.Join("; ", Unmet)}. {Remedy}"
        : $"Its requests get 503, because Hive cannot give this protection: {string.Join("; ", Unmet)}. {Remedy}";

    private static string Remedy =>
        "Use a source range, a private Gateway, or an Ingress with a login. Removing the protection opens the route to all callers";

    /// <summary>Reads source ranges. Each other annotation that would protect an Ingress is unmet.</summary>
    /// <param name="owner">Names the object in messages.</param>
    internal static RouteProtection Of(StringMap annotations, string owner)
    {
        var reader = new AnnotationReader(annotations);
        var ranges = new RouteProtection { Allowed = IngressAnnotations.Allowed(reader), Denied = reader.Ranges("denylist-source-range") };
        ranges = ranges.And(new RouteProtection { Allowed = reader.Ranges(OfLoadBalancers) });
        IEnumerable<string> foreign = reader.Unread
            .Where(one => ForeignAnnotations.KindOf(one.Key, one.Value.Trim()) == AnnotationKind.Protection)
            .Select(one => one.Key);
        return ranges with { Unmet = [.. reader.Refusals.Concat(foreign).Select(text => $"on {owner}, the annotation {text}")] };
    }

    /// <summary>Returns the protection that admits only the callers whom both admit.</summary>
    internal RouteProtection And(RouteProtection other)
    {
        ImmutableArray<IPNetwork> allowed = Allowed.IsEmpty ? other.Allowed : other.Allowed.IsEmpty ? Allowed : Common(other.Allowed);
        bool admitsNobody = allowed.IsEmpty && !Allowed.IsEmpty;
        ImmutableArray<IPNetwork> denied = admitsNobody ? Everywhere : [.. Denied, .. other.Denied];
        return new RouteProtection
        {
            Allowed = allowed,
            Denied = denied,
            Unmet = [.. Unmet.Union(other.Unmet)],
            PolicyVersions = [.. PolicyVersions.Union(other.PolicyVersions)],
        };
    }

    /// <summary>Two ranges are either apart, or one lies inside the other.</summary>
    private ImmutableArray<IPNetwork> Common(ImmutableArray<IPNetwork> others) =>
    [
        .. from own in Allowed
           from other in others
           let narrower = own.PrefixLength >= other.PrefixLength ? own : other
           where own.Contains(narrower.BaseAddress) && other.Contains(narrower.BaseAddress)
           select narrower,
    ];
}
