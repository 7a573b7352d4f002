using System.Globalization;

namespace Hive.Objects;

/// <summary>Nodes. A node registers together with its status, so a creation keeps the status.</summary>
internal sealed class NodeKind : KindDefinition<Node>
{
    private const string RolePrefix = "node-role.kubernetes.io/";

    public NodeKind() : base("nodes")
    {
        ShortNames = ["no"];
        Namespaced = false;
        SubResources = [new SubResource("proxy", ["create", "delete", "get", "patch", "update"], "NodeProxyOptions"),
            SubResource.Status("Node")];
        Selectable("spec.unschedulable", item => item.Spec.Unschedulable ? "true" : "false");
        NotSelectable("metadata.namespace");
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Status"), Column("Roles", description: "What the node is for, from its labels."), Column("Age"),
        Column("Version", description: "The version of the agent."),
        Column("Internal-IP", priority: 1), Column("External-IP", priority: 1), Column("OS-Image", priority: 1),
        Column("Kernel-Version", priority: 1), Column("Container-Runtime", priority: 1),
    ];

    // The older field and the newer one say the same. If they differ, the older one decides.
    protected override Node Default(Node item) => WithAllocatable(item.Spec switch
    {
        { PodCIDR: "", PodCIDRs: [var first, ..] } spec => item with { Spec = spec with { PodCIDR = first } },
        { PodCIDR.Length: > 0 } spec when spec.PodCIDRs.FirstOrDefault() != spec.PodCIDR =>
            item with { Spec = spec with { PodCIDRs = [spec.PodCIDR] } },
        _ => item,
    });

    protected override Node CompleteStatus(Node updated, Node current) => WithAllocatable(updated);

    protected override IEnumerable<string> Warnings(Node item) =>
        item.Spec.PodCIDRs.At("spec.podCIDRs").SelectMany(range => AddressRules.RangeWarnings(range.Item, range.Path))
            .Concat(item.Spec.ExternalID.Length > 0 ? ["spec.externalID: this field is deprecated, and has no effect"] : []);

    protected override void ValidateStatus(Node item, FieldErrors errors)
    {
        Amounts(item.Status, errors);
        errors.Unique("status.addresses", item.Status.Addresses, address => $"{address.Type} {address.Address}");
    }

    protected override Node Initial(Node item) => item;

    protected override void Validate(Node item, FieldErrors errors)
    {
        var seen = new HashSet<(string, string)>();
        for (var i = 0; i < item.Spec.Taints.Count; i++)
        {
            var taint = item.Spec.Taints[i];
            var field = string.Create(CultureInfo.InvariantCulture, $"spec.taints[{i}]");
            if (taint.Key.Length > 0 && Names.QualifiedName(taint.Key) is { } badKey) errors.Invalid($"{field}.key", taint.Key, badKey);
            if (Names.LabelValue(taint.Value) is { } badValue) errors.Invalid($"{field}.value", taint.Value, badValue);
            if (!seen.Add((taint.Key, taint.Effect))) errors.Duplicate(field, $"{taint.Key}:{taint.Effect}");
        }
        foreach (var (range, at) in item.Spec.PodCIDRs.At("spec.podCIDRs")) errors.Syntax(at, range, AddressRules.Range);
        AddressRules.OnePerFamily(item.Spec.PodCIDRs, "spec.podCIDRs", errors);
        Amounts(item.Status, errors);
    }

    protected override void ValidateChange(Node updated, Node current, FieldErrors errors)
    {
        errors.Immutable("spec", updated.Spec, current.Spec, "externalID");
        // A range of a second family may be added, when a cluster becomes dual-stack.
        if (!current.Spec.PodCIDRs.SequenceEqual(updated.Spec.PodCIDRs.Take(current.Spec.PodCIDRs.Count)))
        {
            errors.Forbidden("spec.podCIDRs", "node updates may not change podCIDR except from \"\" to valid");
        }
        if (current.Spec.ProviderID.Length > 0 && current.Spec.ProviderID != updated.Spec.ProviderID)
        {
            errors.Forbidden("spec.providerID", "node updates may not change providerID except from \"\" to valid");
        }
    }

    protected override void Fill(TableCells cells, Node item, Time now)
    {
        var info = item.Status.NodeInfo;
        cells.Text(item.Metadata.Name)
            .Text(StatusOf(item))
            .TextOr(Roles(item), "<none>")
            .Text(HumanTime.Since(item.Metadata.CreationTimestamp, now))
            .Text(info.KubeletVersion)
            .TextOr(Address(item, NodeAddressType.InternalIP), "<none>")
            .TextOr(Address(item, NodeAddressType.ExternalIP), "<none>")
            .TextOr(info.OsImage, "<unknown>")
            .TextOr(info.KernelVersion, "<unknown>")
            .TextOr(info.ContainerRuntimeVersion, "<unknown>");
    }

    private static Node WithAllocatable(Node item) =>
        item.Status.Allocatable.IsEmpty ? item with { Status = item.Status with { Allocatable = item.Status.Capacity } } : item;

    private static void Amounts(NodeStatus status, FieldErrors errors)
    {
        ResourceAmounts.Validate(status.Capacity, "status.capacity", null, errors);
        ResourceAmounts.Validate(status.Allocatable, "status.allocatable", null, errors);
    }

    private static string StatusOf(Node item)
    {
        var ready = item.Status.Conditions.FirstOrDefault(condition => condition.Type == NodeConditionType.Ready);
        var text = ready is null ? "Unknown" : ready.Status == ConditionStatus.True ? "Ready" : "NotReady";
        return item.Spec.Unschedulable ? text + ",SchedulingDisabled" : text;
    }

    private static string Roles(Node item)
    {
        var roles = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var (key, value) in item.Metadata.Labels)
        {
            if (key.StartsWith(RolePrefix, StringComparison.Ordinal) && key.Length > RolePrefix.Length) roles.Add(key[RolePrefix.Length..]);
            else if (key == "kubernetes.io/role" && value.Length > 0) roles.Add(value);
        }
        return string.Join(",", roles);
    }

    private static string? Address(Node item, string type) =>
        item.Status.Addresses.FirstOrDefault(address => address.Type == type)?.Address;
}
