namespace Hive.Objects;

/// <summary>The field managers of the control plane. They have the names that they have in Kubernetes.</summary>
public static class ControllerManagers
{
    public const string Controllers = "kube-controller-manager", Scheduler = "kube-scheduler", ApiServer = "kube-apiserver";

    /// <summary>The only one that applies its changes.</summary>
    public const string RoleAggregation = "clusterrole-aggregation-controller";

    public static bool Includes(string manager) => manager is Controllers or Scheduler or ApiServer or RoleAggregation;
}
