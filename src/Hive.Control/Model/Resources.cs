using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Control;

/// <summary>Names of resources in the model's keys, in the format of <see cref="GroupResource"/>.</summary>
public static class Resources
{
    public const string Autoscalers = "horizontalpodautoscalers.autoscaling";
    public const string ConfigMaps = "configmaps";
    public const string ControllerRevisions = "controllerrevisions.apps";
    public const string CronJobs = "cronjobs.batch";
    public const string CsiDrivers = "csidrivers.storage.k8s.io";
    public const string CsiNodes = "csinodes.storage.k8s.io";
    public const string CsiStorageCapacities = "csistoragecapacities.storage.k8s.io";
    public const string DaemonSets = "daemonsets.apps";
    public const string Deployments = "deployments.apps";
    public const string Endpoints = "endpoints";
    public const string EndpointSlices = "endpointslices.discovery.k8s.io";
    public const string Events = "events";
    public const string IngressClasses = "ingressclasses.networking.k8s.io";
    public const string Ingresses = "ingresses.networking.k8s.io";
    public const string Jobs = "jobs.batch";
    public const string Namespaces = "namespaces";
    public const string Nodes = "nodes";
    public const string PersistentVolumeClaims = "persistentvolumeclaims";
    public const string PersistentVolumes = "persistentvolumes";
    public const string PodDisruptionBudgets = "poddisruptionbudgets.policy";
    public const string PodGroups = "podgroups.scheduling.x-k8s.io";
    public const string Pods = "pods";
    public const string PriorityClasses = "priorityclasses.scheduling.k8s.io";
    public const string ReplicaSets = "replicasets.apps";
    public const string ServiceAccounts = "serviceaccounts";
    public const string StatefulSets = "statefulsets.apps";
    public const string Services = "services";
    public const string StorageClasses = "storageclasses.storage.k8s.io";
    public const string VolumeAttachments = "volumeattachments.storage.k8s.io";

    /// <summary>
    /// Hive's records of live drones. This is not a Kubernetes resource; no such resource can have
    /// a slash in its name.
    /// </summary>
    public const string Sessions = "hive/sessions";

    /// <summary>Hive's records of the queens' Kubernetes API addresses.</summary>
    public const string Queens = "hive/queens";

    /// <summary>The cluster's CA certificate.</summary>
    public const string ClusterCa = "hive/cluster-ca";

    /// <summary>The cluster's settings.</summary>
    public const string Settings = "hive/settings";

    /// <summary>Hive's records of the nodes that <c>hive node remove</c> has removed.</summary>
    public const string RemovedNodes = "hive/removed";

    /// <summary>Hive's records of the autoscalers' recent decisions.</summary>
    public const string ScalingHistories = "hive/autoscalers";

    /// <summary>The resource whose records have the type <typeparamref name="T"/>.</summary>
    public static string Of<T>() where T : class => Name<T>.Value;

    private static class Name<T>
    {
        public static readonly string Value = typeof(T) == typeof(SessionRecord) ? Sessions
            : typeof(T) == typeof(QueenRecord) ? Queens
            : typeof(T) == typeof(TextRecord) ? ClusterCa
            : KindCatalog.BuiltIn.Of(typeof(T)).QualifiedResource;
    }
}
