using System.Globalization;

namespace Hive.Objects;

/// <summary>EndpointSlices: the addresses of the pods of a Service.</summary>
internal sealed class EndpointSliceKind : KindDefinition<EndpointSlice>
{
    private const int Shown = 3;
    private const int MaxEndpoints = 1000;
    private const int MaxPorts = 20_000;
    private const int MaxHints = 8;
    private const int MaxAddresses = 100;
    private static readonly string[] AddressTypes = ["FQDN", "IPv4", "IPv6"];

    public EndpointSliceKind() : base("endpointslices") => TracksGeneration = true;

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
        [Column("Name"), Column("AddressType"), Column("Ports"), Column("Endpoints", description: "Addresses."), Column("Age")];

    protected override EndpointSlice Default(EndpointSlice item) => item.Ports.All(port => port.Name is not null) ? item
        : item with { Ports = [.. item.Ports.Select(port => port.Name is null ? port with { Name = "" } : port)] };

    protected override void Validate(EndpointSlice item, FieldErrors errors)
    {
        if (item.AddressType.Length > 0 && !AddressTypes.Contains(item.AddressType))
        {
            errors.NotSupported("addressType", item.AddressType, AddressTypes);
        }
        if (item.Endpoints.Count > MaxEndpoints)
        {
            errors.Invalid("endpoints", item.Endpoints.Count, $"must have at most {MaxEndpoints} items");
        }
        if (item.Ports.Count > MaxPorts) errors.Invalid("ports", item.Ports.Count, $"must have at most {MaxPorts} items");
        for (var i = 0; i < item.Endpoints.Count; i++)
        {
            var field = string.Create(CultureInfo.InvariantCulture, $"endpoints[{i}].addresses");
            var addresses = item.Endpoints[i].Addresses;
            if (addresses.Count == 0) errors.Required(field, "must contain at least 1 address");
            if (addresses.Count > MaxAddresses) errors.Invalid(field, addresses.Count, $"must have at most {MaxAddresses} items");
            for (var a = 0; a < addresses.Count; a++)
            {
                errors.Syntax($"{field}[{a}]", addresses[a], address => AddressProblem(address, item.AddressType));
            }
            if (item.Endpoints[i].Hints is not { ForZones: var zones, ForNodes: var nodes }) continue;
            errors.AtMost($"endpoints[{i}].hints.forNodes", nodes.Count, MaxHints);
            errors.Unique($"endpoints[{i}].hints.forNodes", nodes, node => node.Name, ".name");
            errors.AtMost($"endpoints[{i}].hints.forZones", zones.Count, MaxHints);
            errors.Unique($"endpoints[{i}].hints.forZones", zones, zone => zone.Name, ".name");
        }
        errors.Unique("ports", item.Ports, port => port.Name, ".name");
    }

    protected override void ValidateChange(EndpointSlice updated, EndpointSlice current, FieldErrors errors)
    {
        if (updated.AddressType != current.AddressType) errors.Invalid("addressType", updated.AddressType, "field is immutable");
    }

    protected override bool IsNewGeneration(EndpointSlice updated, EndpointSlice current) =>
        base.IsNewGeneration(updated, current) || !updated.Metadata.Labels.Equals(current.Metadata.Labels);

    protected override IEnumerable<string> Warnings(EndpointSlice item) => item.AddressType == "FQDN"
        ? ["spec.addressType: FQDN endpoints are deprecated"]
        : item.Endpoints.At("endpoints").SelectMany(endpoint => endpoint.Item.Addresses.At($"{endpoint.Path}.addresses"))
            .SelectMany(address => AddressRules.AddressWarnings(address.Item, address.Path));

    protected override void Fill(TableCells cells, EndpointSlice item, Time now)
    {
        var ports = item.Ports.Select(port => port.Port is { } number ? number.ToString(CultureInfo.InvariantCulture)
            : string.IsNullOrEmpty(port.Name) ? "*" : port.Name).ToArray();
        var addresses = item.Endpoints.SelectMany(endpoint => endpoint.Addresses).ToArray();
        cells.Text(item.Metadata.Name)
            .Text(item.AddressType)
            .TextOr(TableCells.Limited(ports, Shown), "<unset>")
            .TextOr(TableCells.Limited(addresses, Shown), "<unset>")
            .Text(HumanTime.Since(item.Metadata.CreationTimestamp, now));
    }

    private static string? AddressProblem(string address, string type) => type == "FQDN"
        ? Names.Domain(address)
        : Names.Address(address) ?? (AddressFamilies.Of(AddressText.Address(address)!) == type ? null : $"must be an {type} address");
}
