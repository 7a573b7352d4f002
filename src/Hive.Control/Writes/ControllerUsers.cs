using System.Collections.Frozen;
using Hive.Admission;

namespace Hive.Control;

/// <summary>The users of the controllers, as in a kube-controller-manager with <c>--use-service-account-credentials</c>.</summary>
internal static class ControllerUsers
{
    private static readonly string[] SameName =
    [
        "attachdetach-controller", "cronjob-controller", "deployment-controller", "disruption-controller", "endpoint-controller",
        "endpointslicemirroring-controller", "ephemeral-volume-controller", "horizontal-pod-autoscaler", "job-controller",
        "namespace-controller", "node-controller", "pod-garbage-collector", "pvc-protection-controller", "replicaset-controller",
        "replication-controller", "resourcequota-controller", "statefulset-controller", "token-cleaner",
        "volumeattributesclass-protection-controller",
    ];

    private static readonly FrozenDictionary<string, ControllerWriter> ByController =
        new Dictionary<string, ControllerWriter>(SameName.Select(name => KeyValuePair.Create(name, ControllerWriter.Account(name))))
        {
            ["apiservice-registration-controller"] = ControllerWriter.ApiServer,
            ["attached-volumes-controller"] = ControllerWriter.Account("attachdetach-controller"),
            ["csr-cleaner"] = ControllerWriter.Account("certificate-controller"),
            ["customresourcedefinition-controller"] = ControllerWriter.ApiServer,
            ["daemonset-controller"] = ControllerWriter.Account("daemon-set-controller"),
            ["default-scheduler"] = ControllerWriter.Scheduler,
            ["endpoint-slice-controller"] = ControllerWriter.Account("endpointslice-controller"),
            ["garbage-collector"] = ControllerWriter.Account("generic-garbage-collector"),
            ["namespace-contents-controller"] = ControllerWriter.Account("service-account-controller"),
            ["node-ipam-controller"] = ControllerWriter.Account("node-controller"),
            ["persistentvolume-binder"] = ControllerWriter.Account("persistent-volume-binder"),
            ["persistentvolume-controller"] = ControllerWriter.Account("persistent-volume-binder"),
            ["priorityclass-controller"] = ControllerWriter.ApiServer,
            ["service-cidr-controller"] = ControllerWriter.ApiServer,
            ["taint-eviction-controller"] = ControllerWriter.Account("node-controller"),
        }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>A controller that Kubernetes lacks has an account of its own name, and owns no fields.</summary>
    public static ControllerWriter Of(string controller) =>
        ByController.GetValueOrDefault(controller) ?? ControllerWriter.Account(controller, manager: "");
}
