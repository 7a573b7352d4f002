using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Timeline;
using Hive.Transfer.Copying;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Backup;

/// <summary>
/// The rights in a namespace as they are now, or as they were just before its deletion. An administrator
/// may have narrowed them since the backup.
/// </summary>
/// <param name="state">Reads the cluster at that time.</param>
internal sealed class LatestRights(KubernetesClient state, SavedObject space)
{
    private const string Enforce = "pod-security.kubernetes.io/enforce";

    /// <summary>Returns null if the namespace is gone, and the history no longer has it.</summary>
    public static async Task<LatestRights?> FindAsync(KubernetesClient client, string name, CancellationToken cancellation)
    {
        string path = VolumeObjects.PathOf<Namespace>("", name);
        if (await FindObjectAsync(client, path, cancellation) is { } present) return new(client, present);

        SavedObject? history = await FindObjectAsync(client, "/history" + path, cancellation);
        if (VersionList.Read(history?.Json).RevisionBeforeDeletion() is not { } revision) return null;

        KubernetesClient past = client.Below($"/history/{revision}");
        return await FindObjectAsync(past, path, cancellation) is { } deleted ? new(past, deleted) : null;
    }

    /// <summary>Confines the saved namespace if the real one was confined later. Returns true if that has changed it.</summary>
    public bool KeepConfinement(SavedObject saved)
    {
        if (space.Label(Confinement.Key) != "true" || saved.Label(Confinement.Key) == "true") return false;
        JsonObject labels = saved.Metadata.Part("labels");
        labels[Confinement.Key] = "true";
        labels[Enforce] = space.Label(Enforce) ?? "baseline";
        return true;
    }

    /// <summary>True if a saved role or binding gives nothing that its latest version did not give.</summary>
    public async Task<bool> IncludeAsync(SavedObject saved, CancellationToken cancellation)
    {
        if (saved.Group != CopyOrder.Rbac) return false;
        string path = saved.Kind == nameof(Role)
            ? VolumeObjects.PathOf<Role>(space.Name, saved.Name)
            : VolumeObjects.PathOf<RoleBinding>(space.Name, saved.Name);
        if (await FindObjectAsync(state, path, cancellation) is not { } latest) return false;
        bool hasSameRole = JsonNode.DeepEquals(saved.Json["roleRef"], latest.Json["roleRef"]);
        return hasSameRole && GrantedRights.Of(saved, latest) is null;
    }

    private static async Task<SavedObject?> FindObjectAsync(KubernetesClient client, string path, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(path, cancellation);
        if (answer.Ok) return new SavedObject(answer.Body!);
        if (answer.Code is 403 or 404 or 410) return null;
        throw new BackupException($"the present rights cannot be compared with the saved ones: {answer.Message}. Try again");
    }
}
