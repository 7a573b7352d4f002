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
        new("MutableCSINodeAllocatableCount", null, "CSIDriverSpec.nodeAllocatableUpdatePeriodSeconds"),
        new("DRAExtendedResource", null, "DeviceClassSpec.extendedResourceName", "PodStatus.extendedResourceClaimStatus"),
        new("DRADeviceTaints", null, "SliceDevice.taints"),
        new("DRAPartitionableDevices", null, "ResourceSliceSpec.perDeviceNodeSelection", "ResourceSliceSpec.sharedCounters",
            "SliceDevice.consumesCounters", "SliceDevice.nodeName", "SliceDevice.nodeSelector", "SliceDevice.allNodes"),
        new("DRADeviceBindingConditions", null,
            "SliceDevice.bindsToNode", "SliceDevice.bindingConditions", "SliceDevice.bindingFailureConditions"),
        new("DRAConsumableCapacity", null, "SliceDevice.allowMultipleAllocations", "DeviceCapacity.requestPolicy",
            "ExactDeviceRequest.capacity", "DeviceSubRequest.capacity", "DeviceConstraint.distinctAttribute",
            "DeviceRequestAllocationResult.shareID", "DeviceRequestAllocationResult.consumedCapacity", "AllocatedDeviceStatus.shareID"),
        // Kubernetes has removed these two, and has no gates for them.
        new("DynamicKubeletConfig", null, "NodeSpec.configSource"),
        new("EndpointTopology", null, "Endpoint.deprecatedTopology"),
    ];
}
