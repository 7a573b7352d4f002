namespace Hive.Objects;

/// <summary>Persistent volume claims.</summary>
internal sealed class PersistentVolumeClaimKind : KindDefinition<PersistentVolumeClaim>
{
    public PersistentVolumeClaimKind() : base("persistentvolumeclaims")
    {
        ShortNames = ["pvc"];
        SubResources = [SubResource.Status("PersistentVolumeClaim")];
        Selectable("name", item => item.Metadata.Name);
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Status"), Column("Volume", description: "The volume that the claim holds."),
        Column("Capacity", description: "The size of the volume."),
        Column("Access Modes", description: "How many nodes or pods may mount the volume."), Column("StorageClass"),
        Column("VolumeAttributesClass"), Column("Age"), Column("VolumeMode", priority: 1),
    ];

    /// <summary>Sets the defaults of a claim's spec, also in a template.</summary>
    internal static PersistentVolumeClaimSpec DefaultSpec(PersistentVolumeClaimSpec spec) => spec with
    {
        VolumeMode = spec.VolumeMode ?? PersistentVolumeMode.Filesystem,
        Resources = new VolumeResourceRequirements
        {
            Limits = ResourceAmounts.Rounded(spec.Resources.Limits),
            Requests = ResourceAmounts.Rounded(spec.Resources.Requests),
        },
    };

    internal static IEnumerable<string> SpecWarnings(PersistentVolumeClaimSpec spec, string path) =>
        ResourceAmounts.Warnings(spec.Resources.Requests, $"{path}.resources.requests", ResourceName.Storage)
            .Concat(ResourceAmounts.Warnings(spec.Resources.Limits, $"{path}.resources.limits", ResourceName.Storage));

    protected override PersistentVolumeClaim Default(PersistentVolumeClaim item) => item with { Spec = DefaultSpec(item.Spec) };

    protected override PersistentVolumeClaim DropDisabled(PersistentVolumeClaim item, PersistentVolumeClaim? current)
    {
        var (spec, old) = (base.DropDisabled(item, current).Spec, current?.Spec);
        var mayCross = ApiFeatures.CrossNamespaceSource.IsOn || old?.DataSourceRef is not null;
        if (spec.DataSourceRef is { Namespace.Length: > 0 } && !mayCross) spec = spec with { DataSourceRef = null };
        // The older field knows only two kinds of source.
        var isKnown = spec.DataSource is { ApiGroup: null or "", Kind: "PersistentVolumeClaim" }
            or { ApiGroup: "snapshot.storage.k8s.io", Kind: "VolumeSnapshot" };
        if (!isKnown && spec.DataSourceRef is null && old?.DataSource is null) spec = spec with { DataSource = null };
        return item with { Spec = WithBothSources(spec) };
    }

    protected override IEnumerable<string> DropWarnings(PersistentVolumeClaim item, PersistentVolumeClaim? current)
    {
        var found = base.DropWarnings(item, current).ToList();
        var kept = DropDisabled(item, current).Spec;
        if (item.Spec.DataSourceRef is { } source && source != kept.DataSourceRef)
        {
            found.Add(FeatureFields.Warning(ApiFeatures.CrossNamespaceSource, "spec.dataSourceRef"));
        }
        if (item.Spec.DataSource is not null && kept.DataSource is null)
        {
            found.Add("spec.dataSource: dropped, because it names neither a claim nor a VolumeSnapshot; use dataSourceRef");
        }
        return found;
    }

    protected override IEnumerable<string> Warnings(PersistentVolumeClaim item) =>
        [.. StorageClasses.Warnings(item.Metadata), .. SpecWarnings(item.Spec, "spec")];

    protected override void ValidateStatus(PersistentVolumeClaim item, FieldErrors errors)
    {
        ResourceAmounts.Validate(item.Status.Capacity, "status.capacity", null, errors);
        ResourceAmounts.Validate(item.Status.AllocatedResources, "status.allocatedResources", Names.QualifiedName, errors);
    }

    protected override PersistentVolumeClaim Initial(PersistentVolumeClaim item) => item with
    {
        Metadata = Deletion.WithProtection(item),
        Status = new PersistentVolumeClaimStatus { Phase = PersistentVolumeClaimPhase.Pending },
    };

    protected override void Validate(PersistentVolumeClaim item, FieldErrors errors) => ValidateSpec(item.Spec, "spec", errors);

    /// <summary>The rules for the spec, alone or in a volume of a pod.</summary>
    internal static void ValidateSpec(PersistentVolumeClaimSpec spec, string path, FieldErrors errors)
    {
        if (spec.AccessModes.Count == 0) errors.Required($"{path}.accessModes", "at least 1 access mode is required");
        if (spec.AccessModes.Contains(PersistentVolumeAccessMode.ReadWriteOncePod) && spec.AccessModes.Count > 1)
        {
            errors.Forbidden($"{path}.accessModes", "may not use ReadWriteOncePod with other access modes");
        }
        if (!spec.Resources.Requests.TryGetValue("storage", out var size)) errors.Required($"{path}.resources[storage]");
        else if (size.Sign <= 0) errors.Invalid($"{path}.resources[storage]", size, "must be greater than zero");
        if (!string.IsNullOrEmpty(spec.StorageClassName) && Names.Subdomain(spec.StorageClassName) is { } bad)
        {
            errors.Invalid($"{path}.storageClassName", spec.StorageClassName, bad);
        }
        errors.Optional($"{path}.volumeAttributesClassName", spec.VolumeAttributesClassName, Names.Subdomain);
        DataSources(spec, path, errors);
    }

    protected override void ValidateChange(PersistentVolumeClaim updated, PersistentVolumeClaim current, FieldErrors errors)
    {
        var (next, old) = (updated.Spec, current.Spec);
        var bound = current.Status.Phase == PersistentVolumeClaimPhase.Bound;
        var noted = current.Metadata.Annotations.Get(StorageClasses.Annotation);
        var allowed = old with
        {
            // The binder sets the volume name. A storage class can be added later if there was no default class before.
            VolumeName = old.VolumeName.Length == 0 ? next.VolumeName : old.VolumeName,
            StorageClassName = old.StorageClassName ?? (noted is null || noted == next.StorageClassName ? next.StorageClassName : null),
            VolumeAttributesClassName = bound ? next.VolumeAttributesClassName : old.VolumeAttributesClassName,
            Resources = bound ? old.Resources with { Requests = next.Resources.Requests } : old.Resources,
        };
        if (!TypeSchema.Of(typeof(PersistentVolumeClaimSpec)).Same(next, allowed))
        {
            errors.Forbidden("spec",
                "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims");
        }
        if (updated.Metadata.Annotations.Get(StorageClasses.Annotation) is var named && named != noted
            && (named is not null || noted != next.StorageClassName))
        {
            errors.Invalid($"metadata.annotations[{StorageClasses.Annotation}]", named, "field is immutable");
        }
        var dropsClass = next.VolumeAttributesClassName is null or "" && next.VolumeAttributesClassName != old.VolumeAttributesClassName;
        if (dropsClass && current.Status.CurrentVolumeAttributesClassName is not null)
        {
            errors.Forbidden("spec.volumeAttributesClassName", "cannot be removed when status.currentVolumeAttributesClassName is set");
        }
        // A claim may have got a larger volume than it asked for. So only a lowered request is compared with the capacity.
        var wanted = next.Resources.Requests.GetValueOrDefault("storage");
        if (wanted < old.Resources.Requests.GetValueOrDefault("storage") && wanted <= current.Status.Capacity.GetValueOrDefault("storage"))
        {
            errors.Forbidden("spec.resources.requests.storage", "field can not be less than status.capacity");
        }
    }

    protected override void Fill(TableCells cells, PersistentVolumeClaim item, Time now)
    {
        var (spec, status) = (item.Spec, item.Status);
        var isBound = spec.VolumeName.Length > 0;
        cells.Text(item.Metadata.Name)
            .Text(item.Metadata.DeletionTimestamp is null ? status.Phase : "Terminating")
            .Text(spec.VolumeName)
            .Text(!isBound ? "" : status.Capacity.TryGetValue("storage", out var size) ? size.ToString() : "0")
            .Text(isBound ? AccessModes.Short(status.AccessModes) : "")
            .Text(StorageClasses.Of(item) ?? "")
            .TextOr(spec.VolumeAttributesClassName, "<unset>")
            .Age(item, now)
            .TextOr(spec.VolumeMode, "<unset>");
    }

    // DataSource and DataSourceRef are two fields for the same thing, so each is copied to the other if possible.
    private static PersistentVolumeClaimSpec WithBothSources(PersistentVolumeClaimSpec spec) => spec switch
    {
        { DataSourceRef: null, DataSource: { } old } =>
            spec with { DataSourceRef = new TypedObjectReference { ApiGroup = old.ApiGroup, Kind = old.Kind, Name = old.Name } },
        { DataSource: null, DataSourceRef: { Namespace: null or "" } source } =>
            spec with { DataSource = new TypedLocalObjectReference { ApiGroup = source.ApiGroup, Kind = source.Kind, Name = source.Name } },
        _ => spec,
    };

    private static void DataSources(PersistentVolumeClaimSpec spec, string path, FieldErrors errors)
    {
        var (old, source) = (spec.DataSource, spec.DataSourceRef);
        if (old is not null) Check(old.ApiGroup, old.Kind, $"{path}.dataSource");
        if (source is not null) Check(source.ApiGroup, source.Kind, $"{path}.dataSourceRef");
        if (old is not null && source is not null && (old.ApiGroup, old.Kind, old.Name) != (source.ApiGroup, source.Kind, source.Name))
        {
            errors.Invalid($"{path}.dataSource", old, "must match dataSourceRef");
        }

        void Check(string? group, string kind, string field)
        {
            errors.Optional($"{field}.apiGroup", group, Names.Subdomain);
            if (!string.IsNullOrEmpty(group) || kind == "PersistentVolumeClaim") return;
            errors.Invalid(field, kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup");
        }
    }
}
