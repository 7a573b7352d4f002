using System.Reflection;

namespace Hive;

/// <summary>The versions that Hive reports.</summary>
public static class HiveVersion
{
    /// <summary>The version of Hive.</summary>
    public static string Text { get; } = typeof(HiveVersion).Assembly.GetName().Version?.ToString(3) ?? "0.0.0";

    /// <summary>
    /// The commit from which this program was built. The build adds it to the version of the
    /// executable only.
    /// </summary>
    public static string Commit { get; } =
        Assembly.GetEntryAssembly()?.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split(
            '+') is [_, { Length: > 0 } commit] ? commit : "unknown";

    /// <summary>
    /// The Kubernetes version of the API that Hive serves. Clients compare it with their own
    /// version.
    /// </summary>
    public static string Kubernetes { get; } = $"v1.{KubernetesMinor}.0";

    /// <summary>The minor number of <see cref="Kubernetes"/>. It decides which features of the API are on.</summary>
    public const int KubernetesMinor = 36;

    /// <summary>
    /// The etcd version of the API that Hive serves. Clients enable features by it. For example, a
    /// Kubernetes API server uses progress requests from 3.5.13 on, and kubeadm demands 3.5.24.
    /// </summary>
    public const string Etcd = "3.5.24";

    /// <summary>
    /// The version that servers and nodes report to Kubernetes clients, in the form that Kubernetes
    /// distributions use.
    /// </summary>
    public static string Distribution { get; } = $"{Kubernetes}+hive{Text}";
}
