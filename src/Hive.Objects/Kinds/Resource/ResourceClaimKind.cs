namespace Hive.Objects;

/// <summary>Claims of devices. Only another scheduler writes their status.</summary>
internal sealed class ResourceClaimKind : KindDefinition<DeviceResourceClaim>
{
    private const int MaxConsumers = 256;

    public ResourceClaimKind() : base("resourceclaims") => SubResources = [SubResource.Status("ResourceClaim")];

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
        [Column("Name"), Column("State", description: "Whether the claim has devices, and whether they are in use."), Column("Age")];

    protected override DeviceResourceClaim Default(DeviceResourceClaim item) =>
        item with { Spec = DeviceClaimRules.WithDefaults(item.Spec) };

    protected override void Validate(DeviceResourceClaim item, FieldErrors errors) =>
        DeviceClaimRules.Validate(item.Spec.Devices, "spec.devices", errors);

    protected override void ValidateChange(DeviceResourceClaim updated, DeviceResourceClaim current, FieldErrors errors) =>
        errors.Immutable("", updated, current, "spec");

    // Reports about devices end with the allocation.
    protected override DeviceResourceClaim CompleteStatus(DeviceResourceClaim updated, DeviceResourceClaim current) =>
        updated.Status.Allocation is null && current.Status.Allocation is not null
            ? updated with { Status = updated.Status with { Devices = [] } }
            : updated;

    protected override void ValidateStatus(DeviceResourceClaim item, FieldErrors errors)
    {
        var status = item.Status;
        SchemaValidation.Validate(TypeSchema.Of(typeof(ResourceClaimStatus)), status, "status", errors);
        errors.AtMost("status.reservedFor", status.ReservedFor.Count, MaxConsumers);
        errors.Unique("status.reservedFor", status.ReservedFor, consumer => consumer.Uid, ".uid");
        if (status.Allocation is { } allocation) ValidateAllocation(allocation.Devices, item.Spec.Devices, errors);
        else if (status.ReservedFor.Count > 0) errors.Forbidden("status.reservedFor", "may not be specified when `allocated` is not set");
        var unreported = (status.Allocation?.Devices.Results ?? []).Select(one => (one.Driver, one.Pool, one.Device)).ToHashSet();
        foreach (var (device, at) in status.Devices.At("status.devices"))
        {
            if (!unreported.Remove((device.Driver, device.Pool, device.Device)))
            {
                errors.Invalid(at, device.Device, "must be an allocated device in the claim, and be listed once");
            }
            ConditionRules.Validate(device.Conditions, $"{at}.conditions", errors);
            DeviceRules.DriverData(device.Data, $"{at}.data", errors);
        }
    }

    protected override void ValidateStatusChange(DeviceResourceClaim updated, DeviceResourceClaim current, FieldErrors errors)
    {
        var (now, before) = (updated.Status, current.Status);
        if (now.Allocation is not null && before.Allocation is not null) errors.Immutable("status", now, before, "allocation");
        if (current.Metadata.DeletionTimestamp is not null && now.ReservedFor.Except(before.ReservedFor).Any())
        {
            errors.Forbidden("status.reservedFor", "new entries may not be added while `deletionTimestamp` is set");
        }
    }

    protected override void Fill(TableCells cells, DeviceResourceClaim item, Time now)
    {
        List<string> states = [];
        if (item.Metadata.DeletionTimestamp is not null) states.Add("deleted");
        if (item.Status.Allocation is not null) states.Add("allocated");
        if (item.Status.ReservedFor.Count > 0) states.Add("reserved");
        cells.Text(item.Metadata.Name).TextOr(string.Join(',', states), "pending").Age(item, now);
    }

    private static void ValidateAllocation(DeviceAllocationResult allocation, DeviceClaim claim, FieldErrors errors)
    {
        const string Path = "status.allocation.devices";
        var requestName = DeviceClaimRules.RequestNameCheck(claim);
        errors.AtMost($"{Path}.results", allocation.Results.Count, DeviceRules.MaxItems);
        foreach (var (result, at) in allocation.Results.At($"{Path}.results"))
        {
            errors.Optional($"{at}.request", result.Request, requestName);
            errors.Optional($"{at}.driver", result.Driver, StorageSourceValidation.DriverName);
            errors.Optional($"{at}.pool", result.Pool, DeviceRules.PoolName);
        }
        foreach (var (config, at) in allocation.Config.At($"{Path}.config"))
        {
            errors.OneOf($"{at}.source", config.Source, "FromClaim", "FromClass");
            DeviceClaimRules.References(config.Requests, $"{at}.requests", requestName, errors);
            DeviceRules.Configuration(config.Opaque, at, errors);
        }
    }
}
