using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>The folders of persistent volumes, and the pods' links to them. The simulator has a twin.</summary>
internal interface IClaimFolders
{
    string FolderOf(string handle);

    /// <summary>True if a folder has this path.</summary>
    bool HasFolder(string path);

    /// <summary>True if a folder or a device has this path.</summary>
    bool Exists(string path);

    /// <inheritdoc cref="ClaimFolders.CreateAsync"/>
    Task<string?> CreateAsync(CSIPersistentVolumeSource volume, TimeSpan pauseLimit, CancellationToken cancellation);

    /// <summary>Null where no volume of the class <c>standby</c> can be.</summary>
    IStandbyGate? Gate => null;

    /// <summary>Returns the target of a pod's link. Null if the pod has not prepared the volume.</summary>
    string? ReadLink(string path);

    /// <inheritdoc cref="VolumeLinks.Create"/>
    void Link(string path, string target);

    /// <summary>Stores the answer of a queen in the directory of the link's pod. If there was none, returns the stored one.</summary>
    LinkAnswer<T> Keep<T>(string path, string kind, string name, LinkAnswer<T> answer) where T : HiveObject, new();
}
