namespace Hive.Diagnoses;

/// <summary>Finds the troubles of one namespace.</summary>
internal delegate IEnumerable<Trouble> NamespaceRule(NamespaceView space);

/// <summary>Finds troubles of objects outside namespaces.</summary>
internal delegate IEnumerable<Trouble> ClusterRule(ClusterView cluster);

/// <summary>Null if the rule does not explain the pod.</summary>
internal delegate Finding? PodRule(PodCase pod);

/// <summary>All rules. In each list, a rule for a cause stands before the rules for its effects.</summary>
internal static class RuleCatalog
{
    /// <summary>The first rule that explains a pod wins.</summary>
    public static readonly PodRule[] OfPods =
    [
        StandbyVolumeRule.Examine,
        LostNodeRule.Examine,
        EndingPodRule.Examine,
        MissingReferenceRule.Examine,
        WaitingForClaimRule.Examine,
        StrandedVolumeRule.Examine,
        SchedulingRule.Examine,
        RejectedPodRule.Examine,
        ImageRule.Examine,
        TinyLimitRule.Examine,
        ContainerStartRule.Examine,
        FencingRule.Examine,
        OutOfMemoryRule.Examine,
        ProbeRule.Examine,
        CrashRule.Examine,
        PodSetupRule.Examine,
        AwaitedServiceRule.Examine,
        UnexplainedPodRule.Examine,
    ];

    public static readonly NamespaceRule[] OfNamespaces =
    [
        EndingNamespaceRule.Examine,
        PodTroubles.Examine,
        RefusedPodsRule.Examine,
        FailedJobRule.Examine,
        RolloutRule.Examine,
        DownWorkloadRule.Examine,
        MissedRunRule.Examine,
        FruitlessRunRule.Examine,
        NextPodRule.Examine,
        IdleDaemonRule.Examine,
        ClaimRule.Examine,
        ChangedCloneRule.Examine,
        RefusedRulesRule.Examine,
        SelectorRule.Examine,
        TargetPortRule.Examine,
        EntranceRule.Examine,
        CutOffRule.Examine,
        NamedCalls.Examine,
        LoadBalancerRule.Examine,
        FrontDoorRule.Examine,
        CertificateOrderRule.Examine,
        IngressRule.Examine,
        IngressFlawRule.Examine,
        GatewayRule.Examine,
        IngressAddressRule.Examine,
        FailingRouteRule.Examine,
        AutoscalerRule.Examine,
        BudgetRule.Examine,
        RolloutOverlapRule.Examine,
        StaleSettingsRule.Examine,
        UnsavedDataRule.Examine,
        VolumeFolderRule.Examine,
        StandbyVolumeRule.Examine,
        FinalizerRule.Examine,
        ConditionRule.Examine,
    ];

    public static readonly ClusterRule[] OfCluster =
    [
        VitalsRule.Examine,
        DisputedNodeRule.Examine,
        NodeRule.Examine,
        NameServerRule.Examine,
        UnencryptedNodeRule.Examine,
        FrontDoorRule.Examine,
        IngressAddressRule.Examine,
        FlappingNodeRule.Examine,
        WebhookRule.Examine,
        FinalizerRule.Examine,
        ConditionRule.Examine,
        ManifestRule.Examine,
    ];
}
