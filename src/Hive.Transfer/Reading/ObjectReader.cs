using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;

namespace Hive.Transfer.Reading;

/// <summary>Reads built-in objects of one namespace as records.</summary>
internal sealed class ObjectReader(KubernetesClient client, string space, CancellationToken cancellation)
{
    public static string PathOf(HiveObject value) =>
        $"{CollectionOf(value, value.Namespace)}/{Uri.EscapeDataString(value.Name)}";

    /// <summary>As in <c>deployment/web</c>.</summary>
    public static string TitleOf(HiveObject value) => $"{value.Kind.ToLowerInvariant()}/{value.Name}";

    /// <exception cref="RefusalException">The server has refused, or does not answer.</exception>
    public async Task<T[]> ListAsync<T>(string selector = "") where T : HiveObject, new()
    {
        string path = $"{CollectionOf(new T(), space)}?labelSelector={Uri.EscapeDataString(selector)}";
        JsonObject list = RefusalException.Demand(await client.GetAsync(path, cancellation));
        return [.. (list["items"] as JsonArray ?? []).Select(Volumes.VolumeObjects.Read<T>)];
    }

    private static string CollectionOf(HiveObject sample, string space)
    {
        bool isBuiltIn = KindCatalog.BuiltIn.TryFindKind(sample.ApiVersion, sample.Kind, out KindDefinition? kind);
        Invariant.Check(isBuiltIn && kind is not null);
        string root = sample.ApiVersion == "v1" ? "/api/v1" : $"/apis/{sample.ApiVersion}";
        string plural = kind.QualifiedResource.Split('.')[0];
        return kind.Namespaced ? $"{root}/namespaces/{Uri.EscapeDataString(space)}/{plural}" : $"{root}/{plural}";
    }
}
