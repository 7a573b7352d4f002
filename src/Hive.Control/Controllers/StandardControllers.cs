using Hive.Admission;
using Hive.Control.Controllers;
using Hive.Control.Scheduling;
using Hive.Objects;

namespace Hive.Control;

/// <summary>
/// All controllers of Hive. Register new ones here and nowhere else. The order affects the order in
/// which keys are reconciled.
/// </summary>
public static class StandardControllers
{
    /// <param name="services">Ranges of the Services' cluster addresses. Null: <c>10.43.0.0/16</c>.</param>
    /// <param name="pods">Ranges of the pods' addresses. Null: <c>10.42.0.0/16</c>.</param>
    /// <param name="loadBalancers">Addresses for Services of type LoadBalancer. Null for none.</param>
    /// <param name="storage">How objects are stored. Null: without encryption.</param>
    public static ControllerCatalog Create(
        ControlLimits limits, AddressRanges? services = null, AddressSpan? loadBalancers = null, AddressRanges? pods = null,
        StorageCodec? storage = null, MachineUse? machines = null)
    {
        services ??= ServiceNetwork.Default.Ranges;
        return new(
            new NodeLivenessController(),
            new QueenLabelController(),
            new NodeDrainController(),
            new NodeIsolationController(),
            new LostPodsController(),
            new TaintEvictionController(),
            new NamespaceController(),
            new NamespaceContentsController(),
            new DefinitionController(),
            new ApiServiceController(),
            new KubernetesServiceController(ServiceRange.Kubernetes(services.Primary)),
            new DnsServiceController(ServiceRange.Dns(services.Primary)),
            new ServiceRangeController(services),
            new NodeIpamController(pods ?? AddressRanges.Parse("10.42.0.0/16")),
            new EndpointsController(),
            new EndpointSliceController(),
            new EndpointReadinessController(),
            new EndpointSliceMirroringController(),
            new LoadBalancerController(loadBalancers, machines),
            new IngressClassController(),
            new IngressServiceController(),
            new IngressStatusController(),
            new GatewayStatusController(),
            new DeploymentController(),
            new ReplicaSetController(),
            new ReplicationManager(),
            new DaemonSetController(),
            new StatefulSetController(),
            new JobController(),
            new CronJobController(),
            new AutoscalerController(),
            new DisruptionController(),
            new QuotaController(),
            new StorageClassController(),
            new PriorityClassController(),
            new EphemeralClaimController(),
            new ClaimController(),
            new ClaimProtectionController(),
            new AttributesProtectionController(),
            new AttachmentController(),
            new AttachedVolumesController(),
            new SchedulerController(limits),
            new PodGroupController(),
            new GarbageCollector(),
            new PodGcController(),
            new VolumeController(),
            new DeletedVolumeController(),
            new PushedImageController(),
            new DefaultRolesController(),
            new JoinTokenController(),
            new SigningRequestCleaner(),
            new EventExpiryController())
        {
            Admission = AdmissionChain.Standard(new ServiceNetwork(services)),
            Storage = storage ?? new StorageCodec(EncryptionKeys.None),
        };
    }
}
