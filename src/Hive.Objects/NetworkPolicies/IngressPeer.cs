using System.Buffers.Binary;
using System.Net;

namespace Hive.Objects;

/// <summary>How network policies name Hive's Ingress, which runs on the nodes and not in pods.</summary>
public static class IngressPeer
{
    public const string Namespace = "kube-system", NamespaceLabel = "kubernetes.io/metadata.name";
    public const string Label = "app.kubernetes.io/name", Name = "hive-ingress";

    /// <summary>With <c>true</c>, a policy also judges the Ingress of its pod's own node.</summary>
    public const string BindingAnnotation = "hive.io/binds-ingress";

    private const string Instance = "app.kubernetes.io/instance", Nginx = "ingress-nginx", Traefik = "traefik";
    private static readonly StringMap Own = StringMap.Of((Label, Name)), NoLabels = StringMap.Of();

    /// <summary>The pods of other controllers, as k3s and their charts install them.</summary>
    private static readonly (string Namespace, StringMap Labels)[] Others =
    [
        (Namespace, StringMap.Of((Label, Traefik), (Instance, "traefik-kube-system"))),
        (Traefik, StringMap.Of((Label, Traefik), (Instance, "traefik-traefik"))),
        (Nginx, StringMap.Of((Label, Nginx), (Instance, Nginx), ("app.kubernetes.io/component", "controller"))),
    ];

    /// <summary>The namespaces whose labels decide whether a peer names the Ingress.</summary>
    public static IEnumerable<string> Namespaces => Others.Select(other => other.Namespace);

    /// <inheritdoc cref="BindingAnnotation"/>
    public static bool IsBoundBy(NetworkPolicy policy) => policy.Metadata.Annotations.Get(BindingAnnotation) == "true";

    /// <summary>The source address of a node's Ingress: the one after the last address that its pods can get.</summary>
    public static IPAddress AddressIn(IPNetwork pods)
    {
        byte[] bytes = pods.BaseAddress.GetAddressBytes();
        Span<byte> end = bytes.AsSpan()[^4..];
        int bits = Math.Min(32, bytes.Length * 8 - pods.PrefixLength);
        BinaryPrimitives.WriteUInt32BigEndian(end, BinaryPrimitives.ReadUInt32BigEndian(end) | (uint)((1L << bits) - 1));
        return new IPAddress(bytes);
    }

    /// <summary>True if a rule of a policy in <paramref name="home"/> names the Ingress, whatever labels the namespaces have.</summary>
    public static bool IsNamedBy(IReadOnlyList<NetworkPolicyPeer> peers, string home) => IsNamedBy(new(peers, []), home, _ => null);

    internal static bool IsNamedBy(CompiledRule rule, string home, Func<string, StringMap?> labelsOf) => rule.Selectors.Any(peer =>
    {
        bool Selects(string space, StringMap labels) => peer.Pods.Matches(labels)
            && (peer.Namespaces?.Matches(labelsOf(space) ?? StringMap.Of((NamespaceLabel, space))) ?? space == home);

        // A peer that only excludes labels does not mean another controller.
        bool AsksFor(string space) => !peer.Pods.Matches(NoLabels) || (space != Namespace && peer.Namespaces?.Matches(NoLabels) == false);

        return Selects(Namespace, Own) || Others.Any(other => AsksFor(other.Namespace) && Selects(other.Namespace, other.Labels));
    });
}
