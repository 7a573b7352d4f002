using System.Globalization;
using Hive.Drone.Contracts;

namespace Hive.Drone.Runtimes;

/// <summary>Labels on Hive's containers. A restarted drone recognises its containers by them.</summary>
internal static class ContainerLabels
{
    /// <summary>
    /// Identifies the cluster. Several clusters on one machine may share an engine and have nodes
    /// with the same name.
    /// </summary>
    public const string Cluster = "hive.io/cluster";
    public const string Node = "hive.io/node";
    public const string PodUid = "hive.io/pod-uid";
    public const string Namespace = "hive.io/pod-namespace";
    public const string Pod = "hive.io/pod-name";
    public const string Container = "hive.io/container";
    public const string Attempt = "hive.io/attempt";
    public const string SpecHash = "hive.io/spec-hash";

    /// <summary>Value of <see cref="Container"/> for a sandbox. No container can have this name.</summary>
    public const string Sandbox = "POD";

    /// <summary>The engine's network mode for a namespace with only a loopback interface.</summary>
    public const string EmptyNetwork = "none";

    public static Dictionary<string, string> For(RuntimeNode node, PodIdentity pod, string container, int attempt, ulong specHash) => new()
    {
        [Cluster] = node.Cluster,
        [Node] = node.Name,
        [PodUid] = pod.Uid.Value,
        [Namespace] = pod.Namespace,
        [Pod] = pod.Name,
        [Container] = container,
        [Attempt] = attempt.ToString(CultureInfo.InvariantCulture),
        [SpecHash] = specHash.ToString("x16", CultureInfo.InvariantCulture),
        // Labels that Kubernetes tools use.
        ["io.kubernetes.pod.name"] = pod.Name,
        ["io.kubernetes.pod.namespace"] = pod.Namespace,
        ["io.kubernetes.pod.uid"] = pod.Uid.Value,
        ["io.kubernetes.container.name"] = container,
    };

    /// <summary>
    /// The container's name in the engine. A repeated create request finds the existing container
    /// by this name.
    /// </summary>
    public static string NameOf(PodIdentity pod, string container, int attempt) =>
        string.Create(CultureInfo.InvariantCulture, $"hive-{pod.Uid}-{container}-{attempt}");
}

/// <summary>Identifies the owner of containers.</summary>
/// <param name="Cluster">Identity of the cluster. It stays valid if the drone's disk is lost.</param>
internal readonly record struct RuntimeNode(string Cluster, string Name);
