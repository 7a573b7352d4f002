using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Volumes;

namespace Hive.DataModel;

/// <summary>Reads and writes the objects of a running cluster, and tells when it is at rest.</summary>
internal static class ClusterObjects
{
    private static readonly KindDefinition[] Kinds =
    [
        KindOf<Namespace>.Definition, KindOf<ConfigMap>.Definition, KindOf<Deployment>.Definition, KindOf<ReplicaSet>.Definition,
        KindOf<StatefulSet>.Definition, KindOf<Pod>.Definition, KindOf<PersistentVolumeClaim>.Definition,
        KindOf<PersistentVolume>.Definition,
    ];

    public static string CollectionOf(HiveObject value) => PathOf(SimulatedCluster.KindOf(value.ApiVersion, value.Kind), value.Namespace);

    public static string PathOf(HiveObject value) => $"{CollectionOf(value)}/{value.Name}";

    /// <summary>All lists are of one revision.</summary>
    public static async Task<List<HiveObject>> ReadAsync(KubernetesClient client)
    {
        (List<HiveObject> objects, string query) = ([], "");
        foreach (KindDefinition kind in Kinds)
        {
            JsonObject list = VolumeObjects.Demand(await client.GetAsync(PathOf(kind, "") + query, default));
            query = $"?resourceVersionMatch=Exact&resourceVersion={list["metadata"]!["resourceVersion"]}";
            objects.AddRange(list.Items().Select(item => kind.Read(HiveJson.WriteNode(item), BodyFormat.Json, strict: false).Value!));
        }
        return objects;
    }

    public static Task ChangeAsync<T>(KubernetesClient client, T value, Func<T, T> change) where T : HiveObject =>
        Poll.UntilAsync(() => TryChangeAsync(client, value, change), $"{PathOf(value)} is changed");

    private static async Task<bool> TryChangeAsync<T>(KubernetesClient client, T value, Func<T, T> change) where T : HiveObject
    {
        ApiAnswer answer = await client.GetAsync(PathOf(value), default);
        if (answer.Ok)
        {
            answer =
                await client.ReplaceAsync(PathOf(value), HiveJson.ToNode(change((T)SimulatedCluster.Typed(new(answer.Body!)))), default);
        }
        if (answer.Code is not (404 or 409)) VolumeObjects.Demand(answer);
        return answer.Code != 409;
    }

    /// <summary>True if a controller or a drone still has work with the object.</summary>
    public static bool IsBusy(HiveObject value, Scene scene)
    {
        bool Exists(string uid) => scene.Objects.Any(other => other.Metadata.Uid == uid);
        int Pods() =>
            scene.Objects.OfType<Pod>().Count(pod => pod.Namespace == value.Namespace && pod.Metadata.Labels.Get("app") == value.Name);
        if (value.Metadata.DeletionTimestamp is not null)
        {
            return value is not PersistentVolumeClaim used || scene.PodsOf(used).All(pod => pod.Spec.NodeName.Length == 0);
        }
        return value.Metadata.OwnerReferences.Any(owner => !Exists(owner.Uid)) || value switch
        {
            Namespace => scene.Find<ConfigMap>(value.Name, "kube-root-ca.crt") is null,
            Deployment plain => Pods() != plain.Spec.Replicas,
            StatefulSet set => Pods() != set.Spec.Replicas,
            Pod pod => pod.Status.Phase != PodPhase.Running && !scene.IsHeld(pod),
            PersistentVolumeClaim claim => scene.VolumeOf(claim) is { } volume && ClaimReference.Names(volume, claim)
                && (claim.Status.Phase == PersistentVolumeClaimPhase.Pending || (scene.IsInUse(claim) && LocalStorage.IsNew(volume))),
            PersistentVolume { Spec: { PersistentVolumeReclaimPolicy: "Delete", ClaimRef.Uid: { Length: > 0 } uid } } => !Exists(uid),
            _ => false,
        };
    }

    private static string PathOf(KindDefinition kind, string space) =>
        $"/{(kind.Group.Length == 0 ? "api" : "apis")}/{kind.ApiVersion}{(space.Length > 0 ? $"/namespaces/{space}" : "")}/{kind.Plural}";
}
