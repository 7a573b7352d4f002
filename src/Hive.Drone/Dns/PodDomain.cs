using Hive.Objects;

namespace Hive.Drone.Dns;

/// <summary>Chooses the cluster domain in a pod's resolv.conf and hosts file. Pure.</summary>
public static class PodDomain
{
    /// <summary>
    /// A pod keeps the domain of its first container as long as the cluster answers it. Its containers share
    /// the files, so the restart of one must not rename the others.
    /// </summary>
    /// <param name="earlier">The domain with which the pod's files were written. Null if there are none yet.</param>
    public static string Of(ClusterSettings settings, string? earlier) =>
        earlier is not null && ClusterDomains.Of(settings).Contains(earlier) ? earlier : settings.Get(SettingTable.ClusterDomain);
}
