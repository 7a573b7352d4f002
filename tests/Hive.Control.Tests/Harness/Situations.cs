using System.Text;
using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Steps that the tests of outages share.</summary>
internal static class Situations
{
    public static void Set(this Cluster cluster, Setting setting, string text) =>
        cluster.PutRaw(HiveKeys.Settings, Encoding.UTF8.GetString(cluster.View.Settings.With(setting, text).ToJson()));

    public static Node NodeOf(this Cluster cluster, string name) => cluster.Get<Node>("", name);

    public static void Taint(this Cluster cluster, string name, string key) => cluster.Change<Node>("", name, node => node with
    {
        Spec = node.Spec with { Taints = [.. node.Spec.Taints, new Taint { Key = key, Effect = TaintEffect.NoExecute }] },
    });

    /// <summary>Why the node's pods are left alone. Empty if they are not.</summary>
    public static string HoldOf(this Cluster cluster, string name) => EvictionHold.Of(cluster.NodeOf(name))?.Reason ?? "";

    /// <summary>The UIDs of all pods, with a mark for those that are being deleted.</summary>
    public static string[] PodIds(this Cluster cluster) =>
        [.. cluster.All<Pod>().Select(pod => pod.Metadata.Uid + (pod.Metadata.DeletionTimestamp is null ? "" : " deleted"))];

    public static PersistentVolumeClaim Claim(string name, string mode = "ReadWriteOnce") => new()
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default" },
        Spec = new PersistentVolumeClaimSpec
        {
            AccessModes = [mode],
            Resources = new VolumeResourceRequirements { Requests = Gibibyte },
        },
    };

    /// <summary>A claim with a volume that every node can reach.</summary>
    public static void PutSharedClaim(this Cluster cluster, string name, string mode)
    {
        cluster.Put(new PersistentVolume
        {
            Metadata = new ObjectMeta { Name = name },
            Spec = new PersistentVolumeSpec { AccessModes = [mode], Capacity = Gibibyte },
        });
        var claim = Claim(name, mode);
        cluster.Put(claim with { Spec = claim.Spec with { VolumeName = name, StorageClassName = "" } });
    }

    public static PodSpec Using(this PodSpec spec, string claim) => spec with
    {
        Volumes = [new Volume { Name = "data", PersistentVolumeClaim = new PersistentVolumeClaimVolumeSource { ClaimName = claim } }],
    };

    public static Deployment WithPods(this Deployment deployment, Func<PodSpec, PodSpec> change) => deployment with
    {
        Spec = deployment.Spec with { Template = deployment.Spec.Template with { Spec = change(deployment.Spec.Template.Spec) } },
    };

    public static PodTemplateSpec Unique(this PodTemplateSpec template, string? choice) => choice is null ? template : template with
    {
        Metadata = template.Metadata with { Annotations = StringMap.Of((Fencing.UniqueAnnotation, choice)) },
    };

    private static OrdinalMap<Quantity> Gibibyte => OrdinalMap.FromPairs<Quantity>([new("storage", Quantity.Parse("1Gi"))]);
}
