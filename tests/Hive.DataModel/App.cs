using Hive.Objects;

namespace Hive.DataModel;

/// <summary>The ways in which a workload has claims.</summary>
internal enum AppKind
{
    Plain,

    /// <summary>Another object controls the claim, as an operator's resource does.</summary>
    Owned,

    /// <summary>Its pod owns the claim, which is no ephemeral volume.</summary>
    PodOwned,

    HostPath,

    /// <summary>The claim asks to be left out of backups.</summary>
    Excluded,

    /// <summary>Its volume has the reclaim policy Retain.</summary>
    Retained,

    Set,
    SetWhenDeleted,
    SetWhenScaled,
}

/// <summary>A workload with its claims. Its name is that of its kind.</summary>
internal sealed record App(string Namespace, AppKind Kind)
{
    public string Name => $"{Kind}".ToLowerInvariant();

    public bool IsSet => Kind >= AppKind.Set;

    public ObjectMeta Metadata => new() { Namespace = Namespace, Name = Name };

    public bool Has(PersistentVolumeClaim claim) =>
        claim.Namespace == Namespace && (claim.Name == Name || claim.Name.StartsWith($"data-{Name}-", StringComparison.Ordinal));

    public PersistentVolumeClaim Claim(string volume = "") => new()
    {
        Metadata = Kind == AppKind.Excluded ? Metadata with { Annotations = StringMap.Of(("hive.io/backup", "false")) } : Metadata,
        Spec = new()
        {
            AccessModes = ["ReadWriteOnce"],
            StorageClassName = LocalStorage.ClassName,
            Resources = new() { Requests = OrdinalMap.FromPairs<Quantity>([new("storage", Quantity.FromValue(1 << 20))]) },
            VolumeName = volume,
        },
    };

    public PersistentVolume HostVolume(string path) => new()
    {
        Metadata = new() { Name = Path.GetFileName(path) },
        Spec = new()
        {
            AccessModes = ["ReadWriteOnce"],
            StorageClassName = LocalStorage.ClassName,
            Capacity = Claim().Spec.Resources.Requests,
            HostPath = new() { Path = path },
            ClaimRef = new() { Namespace = Namespace, Name = Name },
        },
    };

    public HiveObject Workload()
    {
        StringMap labels = StringMap.Of(("app", Name));
        var container = new Container
        {
            Name = "main",
            Image = "hive.io/host:1",
            Command = ["sleep", "7200"],
            VolumeMounts = [new() { Name = "data", MountPath = "/data" }],
        };
        var template = new PodTemplateSpec
        {
            Metadata = new() { Labels = labels },
            Spec = new()
            {
                TerminationGracePeriodSeconds = 1,
                Containers = [container],
                Volumes = IsSet ? [] : [new() { Name = "data", PersistentVolumeClaim = new() { ClaimName = Name } }],
            },
        };
        var selector = new LabelSelector { MatchLabels = labels };
        if (!IsSet) return new Deployment { Metadata = Metadata, Spec = new() { Replicas = 1, Selector = selector, Template = template } };
        return new StatefulSet
        {
            Metadata = Metadata,
            Spec = new()
            {
                Replicas = 1,
                Selector = selector,
                Template = template,
                PodManagementPolicy = PodManagementPolicyType.Parallel,
                VolumeClaimTemplates = [Claim() with { Metadata = new() { Name = "data" } }],
                PersistentVolumeClaimRetentionPolicy = new()
                {
                    WhenDeleted = Kind == AppKind.SetWhenDeleted ? "Delete" : "Retain",
                    WhenScaled = Kind == AppKind.SetWhenScaled ? "Delete" : "Retain",
                },
            },
        };
    }
}
