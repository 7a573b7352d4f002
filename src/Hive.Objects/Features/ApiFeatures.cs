namespace Hive.Objects;

/// <summary>
/// The features of the API that depend on the version of Kubernetes. A write loses the fields of a
/// feature that is off. <c>./test peers</c> compares this table with kube-apiserver.
/// </summary>
public static class ApiFeatures
{
    public static ApiFeature PodLevelResources { get; } =
        new("PodLevelResources", 34, "PodSpec.resources") { Level = FormatLevel.Kubernetes34 };

    public static ApiFeature PreferSameTraffic { get; } = new("PreferSameTrafficDistribution", 34, "EndpointHints.forNodes");

    public static ApiFeature SpreadSelectorMerge { get; } = new("MatchLabelKeysInPodTopologySpreadSelectorMerge", 34);

    public static ApiFeature CrossNamespaceSource { get; } = new("CrossNamespaceVolumeDataSource", null);

    public static IReadOnlyList<ApiFeature> All { get; } =
    [
        PodLevelResources, PreferSameTraffic, SpreadSelectorMerge, CrossNamespaceSource,
        new("VolumeAttributesClass", 34,
            "PersistentVolumeClaimSpec.volumeAttributesClassName", "PersistentVolumeSpec.volumeAttributesClassName")
        {
            Kinds = [typeof(VolumeAttributesClass)],
            Level = FormatLevel.Kubernetes34,
        },
        new("DynamicResourceAllocation", 34, "PodSpec.resourceClaims", "ResourceRequirements.claims")
        {
            Kinds = [typeof(DeviceClass), typeof(DeviceResourceClaim), typeof(ResourceClaimTemplate), typeof(ResourceSlice)],
            Level = FormatLevel.Kubernetes34,
        },
        .. KubeletFeatures.All,
        new("ClusterTrustBundleProjection", 37, "VolumeProjection.clusterTrustBundle"),
        new("PodCertificateRequest", 37, "VolumeProjection.podCertificate"),
        new("CoordinatedLeaderElection", null, "LeaseSpec.strategy", "LeaseSpec.preferredHolder"),
        new("MutatingAdmissionPolicy", 36)
        {
            Kinds = [typeof(MutatingAdmissionPolicy), typeof(MutatingAdmissionPolicyBinding)],
            Level = FormatLevel.Sessions,
        },
        new("ClearingNominatedNodeNameAfterBinding", 35),
        new("ConstrainedImpersonation", 36),
        new("CSIServiceAccountTokenSecrets", 35, "CSIDriverSpec.serviceAccountTokenInSecrets"),
        new("HPAConfigurableTolerance", 35),
        new("MutablePodResourcesForSuspendedJobs", 36),
        new("MutableSchedulingDirectivesForSuspendedJobs", 36),
        new("PodTopologyLabelsAdmission", 35),
        new("RelaxedServiceNameValidation", 36),
        new("MutableCSINodeAllocatableCount", 35, "CSIDriverSpec.nodeAllocatableUpdatePeriodSeconds")
        {
            Lack = "a drone asks a driver for its limit only when the driver starts",
        },
        OfAllocation("DRAExtendedResource", "DeviceClassSpec.extendedResourceName", "PodStatus.extendedResourceClaimStatus"),
        OfAllocation("DRADeviceTaints", "SliceDevice.taints"),
        OfAllocation("DRAPartitionableDevices", "ResourceSliceSpec.perDeviceNodeSelection", "ResourceSliceSpec.sharedCounters",
            "SliceDevice.consumesCounters", "SliceDevice.nodeName", "SliceDevice.nodeSelector", "SliceDevice.allNodes"),
        OfAllocation("DRADeviceBindingConditions",
            "SliceDevice.bindsToNode", "SliceDevice.bindingConditions", "SliceDevice.bindingFailureConditions"),
        OfAllocation("DRAConsumableCapacity", "SliceDevice.allowMultipleAllocations", "DeviceCapacity.requestPolicy",
            "ExactDeviceRequest.capacity", "DeviceSubRequest.capacity", "DeviceConstraint.distinctAttribute",
            "DeviceRequestAllocationResult.shareID", "DeviceRequestAllocationResult.consumedCapacity", "AllocatedDeviceStatus.shareID"),
        // Kubernetes has removed these two, and has no gates for them.
        new("DynamicKubeletConfig", null, "NodeSpec.configSource"),
        new("EndpointTopology", null, "Endpoint.deprecatedTopology"),
    ];

    private static ApiFeature OfAllocation(string name, params IReadOnlyList<string> fields) =>
        new(name, 36, fields) { Lack = "it allocates no devices for claims; use a device plugin" };
}
