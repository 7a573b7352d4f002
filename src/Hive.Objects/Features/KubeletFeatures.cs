using System.Globalization;

namespace Hive.Objects;

/// <summary>The rows of <see cref="ApiFeatures"/> that a node carries out.</summary>
public static class KubeletFeatures
{
    /// <summary>The format level of the first release that stores these fields. It is named after another of its additions.</summary>
    private const FormatLevel FirstLevel = FormatLevel.Sessions;

    /// <summary>The first minor version of Kubernetes whose drones have user namespaces on the process runtime.</summary>
    private const int ProcessUserNamespacesSince = 36;

    public static ApiFeature ImageVolume { get; } = new("ImageVolume", 35, "Volume.image") { Level = FirstLevel };

    /// <summary>It also has each <c>restartPolicy</c> of a container that does not make a sidecar.</summary>
    public static ApiFeature RestartRules { get; } =
        new("ContainerRestartRules", 35, "Container.restartPolicyRules", "EphemeralContainer.restartPolicyRules")
        {
            Level = FirstLevel,
        };

    public static ApiFeature EnvFiles { get; } = new("EnvFiles", 35, "EnvVarSource.fileKeyRef") { Level = FirstLevel };

    public static ApiFeature HostnameOverride { get; } =
        new("HostnameOverride", 35, "PodSpec.hostnameOverride") { Level = FirstLevel };

    public static ApiFeature RestartAll { get; } = new("RestartAllContainersOnContainerExits", 36);

    public static ApiFeature WebSockets { get; } = new("ExtendWebSocketsToKubelet", 36);

    public static ApiFeature UserNamespaces { get; } = new("UserNamespacesSupport", 33);

    /// <summary>A drone's <c>status.declaredFeatures</c>, sorted by name. Kubernetes has such names for only a few features.</summary>
    public static IReadOnlyList<string> Declared { get; } = [WebSockets.Name, RestartAll.Name];

    /// <summary>Earlier releases accepted the fields of these features, and dropped them.</summary>
    public static IReadOnlyList<ApiFeature> FormerlyDropped { get; } = [ImageVolume, RestartRules, HostnameOverride];

    /// <summary><c>docs/reference/node-features.md</c> says what a drone does about each. A test keeps that page complete.</summary>
    public static IReadOnlyList<ApiFeature> All { get; } =
    [
        ImageVolume, RestartRules, EnvFiles, HostnameOverride, RestartAll, WebSockets, UserNamespaces,
        new("RelaxedEnvironmentVariableValidation", 32),
        new("KubeletCrashLoopBackOffMax", 35),
        new("KubeletEnsureSecretPulledImages", 35),
        new("InPlacePodLevelResourcesVerticalScaling", 36),
        new("InPlacePodVerticalScalingInitContainers", 36),
        new("NodeDeclaredFeatures", 36),
        new("NodeLogQuery", 36),
        new("ResourceHealthStatus", 36),
        new("ResourceHealthStatusMessage", 36),
        new("ReloadKubeletClientCAFile", 36),
    ];

    /// <summary>Lists the pod's features that an earlier drone may lack.</summary>
    public static IEnumerable<ApiFeature> NeededBy(PodSpec pod)
    {
        if (pod.Containers.Any(RestartsAll) || pod.InitContainers.Any(RestartsAll)) yield return RestartAll;
        if (pod.HostnameOverride is not null) yield return HostnameOverride;
        if (pod.Volumes.Any(volume => volume.Image is not null)) yield return ImageVolume;
        if (pod.Containers.Any(HasOwnRules) || pod.InitContainers.Any(HasOwnInitRules)) yield return RestartRules;
        if (ReadsFile(pod)) yield return EnvFiles;
        if (pod.HostUsers == false) yield return UserNamespaces;
        if (pod.Resources?.Requests.Count > 0) yield return ApiFeatures.PodLevelResources;
    }

    /// <summary>False if the node does not declare the feature although it could, or reports a version from before it.</summary>
    public static bool IsKnownTo(Node node, ApiFeature feature)
    {
        if (Declared.Contains(feature.Name) && !node.Status.DeclaredFeatures.Contains(feature.Name)) return false;
        if (node.Status.NodeInfo.KubeletVersion.Split('.') is not ["v1", var text, ..]) return true;
        return !int.TryParse(text, CultureInfo.InvariantCulture, out int minor) || minor >= FirstMinorWith(feature, node);
    }

    private static int? FirstMinorWith(ApiFeature feature, Node node)
    {
        if (feature != UserNamespaces) return feature.Since;
        bool usesEngine = !node.Status.NodeInfo.ContainerRuntimeVersion.StartsWith("process:", StringComparison.Ordinal);
        // With an engine, the engine's version decides.
        return usesEngine ? 0 : ProcessUserNamespacesSince;
    }

    private static bool RestartsAll(Container container) =>
        container.RestartPolicyRules.Any(rule => rule.Action == ContainerRestartRuleAction.RestartAllContainers);

    internal static bool HasOwnRules(Container container) => container.RestartPolicy is not null;

    internal static bool HasOwnInitRules(Container init) =>
        init.RestartPolicy is not (null or RestartPolicy.Always) || init.RestartPolicyRules.Count > 0;

    private static bool ReadsFile(PodSpec pod) =>
        pod.Containers.Any(container => ReadsFile(container.Env))
        || pod.InitContainers.Any(container => ReadsFile(container.Env))
        || pod.EphemeralContainers.Any(container => ReadsFile(container.Env));

    private static bool ReadsFile(IReadOnlyList<EnvVar> variables) => variables.Any(variable => variable.ValueFrom?.FileKeyRef is not null);
}
