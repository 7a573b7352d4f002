namespace Hive.Objects;

/// <summary>Persistent volumes.</summary>
internal sealed class PersistentVolumeKind : KindDefinition<PersistentVolume>
{
    private static readonly HashSet<string> Sources =
    [
        .. TypeSchema.Of(typeof(PersistentVolumeSpec)).Fields.Where(field => field.Attribute.Inline.Length > 0).Select(field => field.Name),
    ];

    public PersistentVolumeKind() : base("persistentvolumes")
    {
        ShortNames = ["pv"];
        Namespaced = false;
        SubResources = [SubResource.Status("PersistentVolume")];
        Selectable("name", item => item.Metadata.Name);
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Capacity", description: "The size."),
        Column("Access Modes", description: "How many nodes or pods may mount the volume."),
        Column("Reclaim Policy", description: "What happens when the claim is deleted."), Column("Status"),
        Column("Claim", description: "The claim that holds the volume."), Column("StorageClass"),
        Column("VolumeAttributesClass"), Column("Reason", description: "Details about the state."), Column("Age"),
        Column("VolumeMode", priority: 1),
    ];

    protected override PersistentVolume Default(PersistentVolume item) => item with
    {
        Spec = item.Spec with
        {
            Capacity = ResourceAmounts.Rounded(item.Spec.Capacity),
            HostPath = item.Spec.HostPath is { Type: null } path ? path with { Type = "" } : item.Spec.HostPath,
        },
    };

    protected override PersistentVolume Identify(PersistentVolume item) =>
        item with { Status = item.Status with { LastPhaseTransitionTime = item.Metadata.CreationTimestamp } };

    protected override IEnumerable<string> Warnings(PersistentVolume item)
    {
        var spec = item.Spec;
        List<string> found =
        [
            .. StorageClasses.Warnings(item.Metadata),
            .. NodeLabelWarnings.Of(spec.NodeAffinity?.Required, "spec.nodeAffinity.required"),
            .. VolumeWarnings.OfSources(SourcesOf(spec), "spec"),
        ];
        if (spec.PersistentVolumeReclaimPolicy == PersistentVolumeReclaimPolicy.Recycle)
        {
            found.Add("spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. "
                + "Instead, the recommended approach is to use dynamic provisioning.");
        }
        return found;
    }

    protected override PersistentVolume Initial(PersistentVolume item) => item with
    {
        Metadata = Deletion.WithProtection(item),
        Status = new PersistentVolumeStatus { Phase = PersistentVolumePhase.Pending },
    };

    protected override void Validate(PersistentVolume item, FieldErrors errors)
    {
        var spec = item.Spec;
        if (spec.AccessModes.Count == 0) errors.Required("spec.accessModes");
        if (spec.AccessModes.Contains(PersistentVolumeAccessMode.ReadWriteOncePod) && spec.AccessModes.Count > 1)
        {
            errors.Forbidden("spec.accessModes", "may not use ReadWriteOncePod with other access modes");
        }
        if (spec.Capacity.Count == 0) errors.Required("spec.capacity");
        else if (!spec.Capacity.TryGetValue("storage", out var size) || spec.Capacity.Count > 1)
        {
            errors.NotSupported("spec.capacity", string.Join(",", spec.Capacity.Keys), ["storage"]);
        }
        else if (size.Sign <= 0) errors.Invalid("spec.capacity[storage]", size, "must be greater than zero");
        var sources = SourcesOf(spec).ToArray();
        if (sources.Length == 0) errors.Required("spec", "must specify a volume type");
        for (var i = 1; i < sources.Length; i++) errors.Forbidden($"spec.{sources[i]}", "may not specify more than 1 volume type");
        StorageSourceValidation.Validate(spec, sources, "spec", errors);
        if (spec is { HostPath.Path: var path, PersistentVolumeReclaimPolicy: PersistentVolumeReclaimPolicy.Recycle }
            && path.Trim('/', '.') == "")
        {
            errors.Forbidden("spec.persistentVolumeReclaimPolicy", "may not be 'recycle' for a hostPath mount of '/'");
        }
        if (spec.VolumeAttributesClassName is { } attributes)
        {
            errors.Filled("spec.volumeAttributesClassName", attributes, Names.Subdomain);
            if (spec.Csi is null) errors.Required("spec.csi", "has to be specified when using volumeAttributesClassName");
        }
        if (spec.Local is not null && spec.NodeAffinity is null)
        {
            errors.Required("spec.nodeAffinity", "Local volume requires node affinity");
        }
        if (spec.StorageClassName.Length > 0 && Names.Subdomain(spec.StorageClassName) is { } bad)
        {
            errors.Invalid("spec.storageClassName", spec.StorageClassName, bad);
        }
    }

    protected override void ValidateChange(PersistentVolume updated, PersistentVolume current, FieldErrors errors)
    {
        var schema = TypeSchema.Of(typeof(PersistentVolumeSpec));
        // A volume may get the Secret for its first expansion later.
        var allowed = current.Spec.Csi is { ControllerExpandSecretRef: null } csi
            ? current.Spec with { Csi = csi with { ControllerExpandSecretRef = updated.Spec.Csi?.ControllerExpandSecretRef } }
            : current.Spec;
        if (current.Spec.NodeAffinity is not null) errors.Immutable("spec", updated.Spec, current.Spec, "nodeAffinity");
        if (schema.Fields.Any(field => Sources.Contains(field.Name) && !field.Same(updated.Spec, allowed)))
        {
            errors.Forbidden("spec.persistentvolumesource", "spec.persistentvolumesource is immutable after creation");
        }
        if (updated.Spec.VolumeAttributesClassName is null && current.Spec.VolumeAttributesClassName is not null)
        {
            errors.Forbidden("spec.volumeAttributesClassName", "update from non-nil value to nil is forbidden");
        }
        if (updated.Spec.VolumeMode != current.Spec.VolumeMode)
        {
            errors.Invalid("spec.volumeMode", updated.Spec.VolumeMode, "field is immutable");
        }
    }

    protected override void Fill(TableCells cells, PersistentVolume item, Time now)
    {
        var spec = item.Spec;
        cells.Text(item.Metadata.Name)
            .Text(spec.Capacity.TryGetValue("storage", out var size) ? size.ToString() : "0")
            .Text(AccessModes.Short(spec.AccessModes))
            .Text(spec.PersistentVolumeReclaimPolicy)
            .Text(item.Metadata.DeletionTimestamp is null ? item.Status.Phase : "Terminating")
            .Text(spec.ClaimRef is { } claim ? $"{claim.Namespace}/{claim.Name}" : "")
            .Text(StorageClasses.Of(item))
            .TextOr(spec.VolumeAttributesClassName, "<unset>")
            .Text(item.Status.Reason)
            .Age(item, now)
            .TextOr(spec.VolumeMode, "<unset>");
    }

    private static IEnumerable<string> SourcesOf(PersistentVolumeSpec spec) =>
        TypeSchema.Of(typeof(PersistentVolumeSpec)).Fields.Where(field => Sources.Contains(field.Name) && !field.IsEmpty(spec))
            .Select(field => field.Name);
}

/// <summary>The short forms of access modes in tables.</summary>
internal static class AccessModes
{
    private static readonly (string Mode, string Short)[] All =
    [
        (PersistentVolumeAccessMode.ReadWriteOnce, "RWO"), (PersistentVolumeAccessMode.ReadOnlyMany, "ROX"),
        (PersistentVolumeAccessMode.ReadWriteMany, "RWX"), (PersistentVolumeAccessMode.ReadWriteOncePod, "RWOP"),
    ];

    internal static string Short(IReadOnlyList<string> modes) =>
        string.Join(",", All.Where(mode => modes.Contains(mode.Mode)).Select(mode => mode.Short));
}
