namespace Hive.Peers;

/// <summary>The peer is Kubernetes 1.34. Its feature gates turn on what Hive has of later versions.</summary>
internal static class PeerGates
{
    public const int Minor = 34;

    /// <summary>The peer has mutating policies only in this version, which has the same fields as v1.</summary>
    public const string PolicyVersion = "v1beta1";

    /// <summary>Gates that 1.34 has, and that later versions and Hive turn on.</summary>
    private static readonly string[] Later =
    [
        "ClearingNominatedNodeNameAfterBinding", "ContainerRestartRules", "EnvFiles",
        "HPAConfigurableTolerance", "HostnameOverride", "ImageVolume", "MutatingAdmissionPolicy", "PodTopologyLabelsAdmission",
        "RelaxedServiceNameValidation",
    ];

    public static string Flag { get; } = "--feature-gates=" + string.Join(',', Later.Select(gate => $"{gate}=true"));

    public static string PolicyFlag => $"--runtime-config=admissionregistration.k8s.io/{PolicyVersion}=true";
}
