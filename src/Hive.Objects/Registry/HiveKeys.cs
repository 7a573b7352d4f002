namespace Hive.Objects;

/// <summary>Keys of Hive's own records in the store, outside of <see cref="RegistryKeys.Root"/>.</summary>
public static class HiveKeys
{
    /// <summary>
    /// One key for each live drone, attached to its lease. The value is JSON:
    /// {"nodeUid","bootId","lease"}. If the key does not exist, the node is not alive.
    /// </summary>
    public const string Sessions = "/hive/sessions/";

    /// <summary>
    /// One key for each queen, attached to a lease that the queen renews. The queen writes it
    /// itself. The value is JSON with the address of its Kubernetes API: {"address","port"}.
    /// </summary>
    public const string Queens = "/hive/queens/";

    /// <summary>One key for each submitted task.</summary>
    public const string Tasks = "/hive/tasks/";

    /// <summary>The cluster's CA certificate in PEM. Pods get it in the ConfigMap kube-root-ca.crt.</summary>
    public const string ClusterCa = "/hive/cluster/ca.crt";

    /// <summary>The <see cref="ClusterSettings"/>.</summary>
    public const string Settings = "/hive/cluster/settings";

    /// <summary>
    /// One key for each node that was removed permanently. The value is the time of the removal in
    /// seconds since the Unix epoch. Certificates that were issued to the node before that time are
    /// invalid.
    /// </summary>
    public const string RemovedNodes = "/hive/removed/";

    /// <summary>One key for each autoscaler, as NAMESPACE/NAME. The value has its UID, recent recommendations and changes.</summary>
    public const string ScalingHistories = "/hive/autoscalers/";

    public static string RemovedNode(string node) => RemovedNodes + node;
    public static string Session(string node) => Sessions + node;
    public static string Queen(MemberId member) => Queens + member;
}
