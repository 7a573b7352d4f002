namespace Hive.Drone.Runtimes.Containerd;

/// <summary>Describes <see cref="PodUserIds"/> to containerd.</summary>
internal static class UserRanges
{
    /// <returns>Null if the pod uses the machine's users.</returns>
    public static Cri.UserNamespace? Of(bool hasOwnUsers, string? address)
    {
        if (!hasOwnUsers) return null;
        var ids = new Cri.IDMapping { HostId = PodUserIds.RootOf(address), ContainerId = 0, Length = PodUserIds.Count };
        return new Cri.UserNamespace { Mode = Cri.NamespaceMode.Pod, Uids = { ids }, Gids = { ids } };
    }
}
