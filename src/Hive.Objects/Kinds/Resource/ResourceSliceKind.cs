namespace Hive.Objects;

/// <summary>The devices that drivers offer.</summary>
internal sealed class ResourceSliceKind : KindDefinition<ResourceSlice>
{
    private const int MaxDevices = 128, ValueBytes = 64;

    public ResourceSliceKind() : base("resourceslices")
    {
        Namespaced = false;
        TracksGeneration = true;
        NotSelectable("metadata.namespace");
        Selectable("spec.nodeName", item => item.Spec.NodeName ?? "");
        Selectable("spec.driver", item => item.Spec.Driver);
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Node"), Column("Driver", description: "The driver of the devices."),
        Column("Pool", description: "The pool of the devices."), Column("Age"),
    ];

    protected override void Validate(ResourceSlice item, FieldErrors errors)
    {
        var spec = item.Spec;
        errors.Optional("spec.driver", spec.Driver, StorageSourceValidation.DriverName);
        errors.Optional("spec.pool.name", spec.Pool.Name, DeviceRules.PoolName);
        errors.Syntax("spec.nodeName", spec.NodeName, Names.Subdomain);
        if (spec.AllNodes == false) errors.Invalid("spec.allNodes", false, "must be either unset or set to true");
        if (spec.NodeSelector?.NodeSelectorTerms is { Count: > 1 } terms)
        {
            errors.Invalid("spec.nodeSelector.nodeSelectorTerms", terms, "must have exactly one node selector term");
        }
        if (!IsOneSet(spec.NodeName, spec.NodeSelector, spec.AllNodes))
        {
            errors.Required("spec", "exactly one of `nodeName`, `nodeSelector` or `allNodes` is required");
        }
        errors.AtMost("spec.devices", spec.Devices.Count, MaxDevices);
        errors.Unique("spec.devices", spec.Devices, device => device.Name, ".name");
        foreach (var (device, at) in spec.Devices.At("spec.devices")) ValidateDevice(device, at, errors);
    }

    protected override void ValidateChange(ResourceSlice updated, ResourceSlice current, FieldErrors errors)
    {
        errors.Immutable("spec", updated.Spec, current.Spec, "driver", "nodeName");
        errors.Immutable("spec.pool", updated.Spec.Pool, current.Spec.Pool, "name");
    }

    protected override void Fill(TableCells cells, ResourceSlice item, Time now) =>
        cells.Text(item.Metadata.Name).Text(item.Spec.NodeName ?? "").Text(item.Spec.Driver).Text(item.Spec.Pool.Name).Age(item, now);

    private static void ValidateDevice(SliceDevice device, string path, FieldErrors errors)
    {
        errors.AtMost(path, device.Attributes.Count + device.Capacity.Count, DeviceRules.MaxItems);
        foreach (var name in device.Capacity.Keys) errors.Syntax($"{path}.capacity[{name}]", name, DeviceRules.AttributeName);
        foreach (var (name, value) in device.Attributes)
        {
            var at = $"{path}.attributes[{name}]";
            errors.Syntax(at, name, DeviceRules.AttributeName);
            if (!IsOneSet(value.Number, value.Flag, value.Text, value.Version)) errors.Required(at, "exactly one value must be specified");
            errors.MaxLength($"{at}.string", value.Text, ValueBytes);
            errors.MaxLength($"{at}.version", value.Version, ValueBytes);
            errors.Syntax($"{at}.version", value.Version, text => SemverFunctions.IsValid(text) ? null : "must be a semantic version");
        }
    }

    private static bool IsOneSet(params object?[] values) => values.Count(value => value is not null) == 1;
}
