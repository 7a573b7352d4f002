namespace Hive.Objects;

/// <summary>
/// What the leader has decided for the proxies of all nodes. It stands in the annotations of the Service
/// <c>kube-system/hive-ingress</c>, which each drone follows and stores anyway.
/// </summary>
public sealed record IngressState
{
    public const string Namespace = IngressPeer.Namespace, ServiceName = IngressPeer.Name;

    private const string IngressClassesKey = "hive.io/ingress-classes", GatewayClassesKey = "hive.io/gateway-classes";
    private const string ResourcesKey = "hive.io/gateway-resources";
    private const string AddressKey = "hive.io/address", HoldersKey = "hive.io/address-holders", FormerKey = "hive.io/former-holder";
    private const string GatewayAddressesKey = "hive.io/gateway-addresses", PoliciesKey = "hive.io/route-policies";
    private const string ToleratedKey = "hive.io/tolerated-routes", NoneTolerated = "none";

    /// <summary>The annotation with <see cref="LeftAddresses"/>. An administrator removes it when the original is gone.</summary>
    public const string LeftKey = "hive.io/addresses-of-original";

    public static IngressState None { get; } = new();

    /// <summary>The classes of Hive's controller, beside <see cref="HiveIngress.ClassName"/>.</summary>
    public IReadOnlyList<string> IngressClasses { get; init; } = [];

    public IReadOnlyList<string> GatewayClasses { get; init; } = [];

    /// <summary>The installed resources of <see cref="GatewayApi.Followed"/>, such as <c>v1/gateways</c>. None without a class.</summary>
    public IReadOnlyList<string> GatewayResources { get; init; } = [];

    /// <summary>The setting <see cref="SettingTable.IngressAddress"/>.</summary>
    public string Address { get; init; } = "";

    /// <summary>The node that answers for the address, and then the nodes that stand by.</summary>
    public IReadOnlyList<string> Holders { get; init; } = [];

    /// <summary>The previous holder, while it may still have connections. Empty otherwise.</summary>
    public string FormerHolder { get; init; } = "";

    /// <summary>The addresses of private Gateways. An address that belongs to a machine or a Service is left out.</summary>
    public IReadOnlyList<MovingAddress> GatewayAddresses { get; init; } = [];

    /// <summary>The addresses of private Gateways that a restored copy leaves to its running original.</summary>
    public IReadOnlyList<string> LeftAddresses { get; init; } = [];

    /// <summary>The one address, if it is set, and those of private Gateways.</summary>
    public IEnumerable<MovingAddress> Addresses =>
        Address.Length == 0 ? GatewayAddresses : GatewayAddresses.Prepend(new(Address, Holders, FormerHolder));

    /// <summary>
    /// The targets of policy objects that protect, each as a <see cref="PolicyEntry"/>.
    /// Drones may not read those objects.
    /// </summary>
    public IReadOnlyList<string> Policies { get; init; } = [];

    /// <summary>
    /// Marks of the routes and Gateways that version 0.3.0 has served without what they ask for. A mark
    /// changes with its object. Null until a leader of a later version has written the list; all are tolerated then.
    /// </summary>
    public IReadOnlyList<string>? Tolerated { get; init; }

    public static bool IsItsService(Service service) => service is { Name: ServiceName, Namespace: Namespace };

    public static IngressState Of(Service? service)
    {
        if (service is null) return None;
        string Text(string key) => service.Metadata.Annotations.Get(key) ?? "";
        string[] List(string key) => Text(key).Split(',', StringSplitOptions.RemoveEmptyEntries);

        return new()
        {
            IngressClasses = List(IngressClassesKey),
            GatewayClasses = List(GatewayClassesKey),
            GatewayResources = List(ResourcesKey),
            Address = Text(AddressKey),
            Holders = List(HoldersKey),
            FormerHolder = Text(FormerKey),
            GatewayAddresses = [.. List(GatewayAddressesKey).Select(MovingAddress.Read).OfType<MovingAddress>()],
            LeftAddresses = List(LeftKey),
            Policies = List(PoliciesKey),
            Tolerated = Text(ToleratedKey).Length == 0 ? null : [.. List(ToleratedKey).Except([NoneTolerated])],
        };
    }

    public StringMap WriteTo(StringMap annotations)
    {
        (string Key, IEnumerable<string> Values)[] entries =
        [
            (IngressClassesKey, IngressClasses), (GatewayClassesKey, GatewayClasses), (ResourcesKey, GatewayResources),
            (AddressKey, [Address]), (HoldersKey, Holders), (FormerKey, [FormerHolder]),
            (GatewayAddressesKey, GatewayAddresses.Select(one => one.ToString())), (LeftKey, LeftAddresses), (PoliciesKey, Policies),
            (ToleratedKey, Tolerated?.DefaultIfEmpty(NoneTolerated) ?? []),
        ];
        foreach ((string key, IEnumerable<string> values) in entries)
        {
            string text = string.Join(',', values);
            annotations = text == "" ? annotations.Without(key) : annotations.With(key, text);
        }
        return annotations;
    }

    /// <summary>True if a <see cref="GatewaySource"/> reads the same objects alike under both states.</summary>
    public bool ReadsGatewaysLike(IngressState other) =>
        Address == other.Address
        && GatewayClasses.SequenceEqual(other.GatewayClasses)
        && GatewayAddresses.Select(one => one.Address).SequenceEqual(other.GatewayAddresses.Select(one => one.Address))
        && Policies.SequenceEqual(other.Policies)
        && (Tolerated is null ? other.Tolerated is null : other.Tolerated?.SequenceEqual(Tolerated) == true);

    /// <summary>Gives an Ingress of <see cref="IngressClasses"/> the class that <see cref="HiveIngress.Serves"/> knows.</summary>
    public Ingress Resolve(Ingress ingress)
    {
        string? name = ingress.Spec.IngressClassName ?? ingress.Metadata.Annotations.Get(HiveIngress.ClassAnnotation);
        if (name is null || !IngressClasses.Contains(name)) return ingress;
        return ingress with { Spec = ingress.Spec with { IngressClassName = HiveIngress.ClassName } };
    }
}
