namespace Hive.Objects;

/// <summary>CSI volume drivers.</summary>
internal sealed class CSIDriverKind : KindDefinition<CSIDriver>
{
    public CSIDriverKind() : base("csidrivers")
    {
        Namespaced = false;
        TracksGeneration = true;
        FirstGeneration = 0;
        NeedsResourceVersionOnUpdate = true;
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("AttachRequired", "boolean"), Column("PodInfoOnMount", "boolean"), Column("StorageCapacity", "boolean"),
        Column("TokenRequests"), Column("RequiresRepublish", "boolean"),
        Column("Modes"), Column("Age"),
    ];

    protected override CSIDriver Default(CSIDriver item) =>
        item.Spec.VolumeLifecycleModes.Count > 0 ? item : item
            with
        { Spec = item.Spec with { VolumeLifecycleModes = [VolumeLifecycleMode.Persistent] } };

    protected override void Validate(CSIDriver item, FieldErrors errors) =>
        errors.Unique("spec.tokenRequests", item.Spec.TokenRequests, request => request.Audience, ".audience");

    protected override IEnumerable<string> Warnings(CSIDriver item) =>
        item.Spec is { ServiceAccountTokenInSecrets: not null, TokenRequests.Count: 0 }
            ? ["spec.serviceAccountTokenInSecrets: has no effect without tokenRequests, and Kubernetes 1.36 refuses it"]
            : [];

    protected override void ValidateChange(CSIDriver updated, CSIDriver current, FieldErrors errors) =>
        errors.Immutable("spec", updated.Spec, current.Spec, "attachRequired", "volumeLifecycleModes");

    protected override void Fill(TableCells cells, CSIDriver item, Time now)
    {
        var spec = item.Spec;
        cells.Text(item.Metadata.Name)
            .Boolean(spec.AttachRequired ?? true)
            .Boolean(spec.PodInfoOnMount ?? false)
            .Boolean(spec.StorageCapacity ?? false)
            .TextOr(string.Join(",", spec.TokenRequests.Select(request => request.Audience)), "<unset>")
            .Boolean(spec.RequiresRepublish ?? false)
            .TextOr(string.Join(",", spec.VolumeLifecycleModes), "<none>")
            .Age(item, now);
    }
}

/// <summary>The CSI drivers that are installed on each node.</summary>
internal sealed class CSINodeKind : KindDefinition<CSINode>
{
    public CSINodeKind() : base("csinodes")
    {
        Namespaced = false;
        NeedsResourceVersionOnUpdate = true;
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } = [Column("Name"),
        Column("Drivers", "integer", description: "The number of drivers."), Column("Age")];

    protected override void Validate(CSINode item, FieldErrors errors)
    {
        const int NodeIdBytes = 256;
        errors.Unique("spec.drivers", item.Spec.Drivers, driver => driver.Name, ".name");
        foreach (var (driver, at) in item.Spec.Drivers.At("spec.drivers"))
        {
            errors.Optional($"{at}.name", driver.Name, StorageSourceValidation.DriverName);
            errors.MaxLength($"{at}.nodeID", driver.NodeID, NodeIdBytes);
            errors.Unique($"{at}.topologyKeys", driver.TopologyKeys, key => key);
        }
    }

    // A driver can be added and removed, but not changed.
    protected override void ValidateChange(CSINode updated, CSINode current, FieldErrors errors)
    {
        var known = current.Spec.Drivers.ToLookup(driver => driver.Name);
        foreach (var (driver, at) in updated.Spec.Drivers.At("spec.drivers"))
        {
            if (known[driver.Name].FirstOrDefault() is { } before && !FieldRules.Same(driver, before))
            {
                errors.Invalid(at, driver, "field is immutable");
            }
        }
    }

    protected override void Fill(TableCells cells, CSINode item, Time now) => cells.Text(item.Metadata.Name)
        .Number(item.Spec.Drivers.Count).Age(item, now);
}

/// <summary>The free capacity of storage classes.</summary>
internal sealed class CSIStorageCapacityKind : KindDefinition<CSIStorageCapacity>
{
    public CSIStorageCapacityKind() : base("csistoragecapacities") => NeedsResourceVersionOnUpdate = true;

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } = [Column("Name"),
        Column("Created At", "date", description: "When the object was created.")];

    protected override void Validate(CSIStorageCapacity item, FieldErrors errors)
    {
        if (item.StorageClassName.Length > 0 && Names.Subdomain(item.StorageClassName) is { } bad)
        {
            errors.Invalid("storageClassName", item.StorageClassName, bad);
        }
        errors.NotNegative("capacity", item.Capacity);
    }

    protected override void ValidateChange(CSIStorageCapacity updated, CSIStorageCapacity current, FieldErrors errors) =>
        errors.Immutable("", updated, current, "nodeTopology", "storageClassName");

    protected override void Fill(TableCells cells, CSIStorageCapacity item, Time now) => cells.Text(item.Metadata.Name).CreatedAt(item);
}

/// <summary>Requests to attach volumes to nodes.</summary>
internal sealed class VolumeAttachmentKind : KindDefinition<VolumeAttachment>
{
    public VolumeAttachmentKind() : base("volumeattachments")
    {
        Namespaced = false;
        NeedsResourceVersionOnUpdate = true;
        SubResources = [SubResource.Status("VolumeAttachment")];
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Attacher", description: "The driver."), Column("PV", description: "The volume."),
        Column("Node", description: "The node."), Column("Attached", "boolean"),
        Column("Age"),
    ];

    protected override void Validate(VolumeAttachment item, FieldErrors errors)
    {
        errors.Optional("spec.attacher", item.Spec.Attacher, StorageSourceValidation.DriverName);
        var source = item.Spec.Source;
        if (source.InlineVolumeSpec is null == string.IsNullOrEmpty(source.PersistentVolumeName))
        {
            errors.Required("spec.source", "must specify exactly one of inlineVolumeSpec and persistentVolumeName");
        }
    }

    protected override void ValidateChange(VolumeAttachment updated, VolumeAttachment current, FieldErrors errors)
    {
        if (!TypeSchema.Of(typeof(VolumeAttachmentSpec)).Same(updated.Spec, current.Spec))
        {
            errors.Invalid("spec", updated.Spec, "field is immutable");
        }
    }

    protected override void Fill(TableCells cells, VolumeAttachment item, Time now) =>
        cells.Text(item.Metadata.Name).Text(item.Spec.Attacher).Text(item.Spec.Source.PersistentVolumeName ?? "").Text(item.Spec.NodeName)
            .Boolean(item.Status.Attached).Age(item, now);
}
