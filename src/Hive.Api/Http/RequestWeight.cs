using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Http;

/// <summary>Estimates the memory that a request needs, before anything is decoded.</summary>
internal static class RequestWeight
{
    /// <summary>A byte exists as stored, as UTF-16, and in the growing buffer of the answer.</summary>
    public const int PerByte = 8;

    /// <summary>A written value becomes a record, a node of JSON, an owned field, and perhaps an error.</summary>
    private const int PerValue = 1024;

    /// <summary>A list is measured only up to this weight.</summary>
    private const long LongList = 32 << 20;

    /// <summary>A longer list counts as at least this part of <see cref="Limits.ApiLimits.WorkBytes"/>.</summary>
    private const int LongListPart = 16;

    public static long Of(long bytes, long values) => (bytes * PerByte) + (values * PerValue);

    /// <summary>The weight of the stored objects that a request below /api or /apis reads or changes.</summary>
    public static long OfStored(ApiRequest request, AccessRequest access, ResourceCatalog kinds, StoreSnapshot now)
    {
        if (request.Target is not { Resource.Length: > 0 } target || access.IsLong) return 0;
        long unknown = Math.Max(LongList, request.Limits.WorkBytes / LongListPart);
        if (request.Copy is not null) return unknown;
        if (!kinds.TryFind(target.Group, target.Version, target.Resource, out KindDefinition? kind) || !kind.Stored) return 0;
        if (target.Name.Length > 0)
        {
            if (now.Get(KeySpace.Bytes(kind.StorageKey(target.Namespace, target.Name))) is not { Value: var stored }) return 0;
            int values = access.IsRead ? 0 : BodyValueCounter.Estimate(stored.Span, MediaTypes.Json, request.Limits.BodyValues);
            return Of(stored.Length, values);
        }
        if (access.Verb == "create") return 0;
        // The present says nothing about the size of a list at an earlier revision.
        if (request.Query.Text("continue").Length > 0 || request.Query.Text("resourceVersion") is not ("" or "0")) return unknown;
        byte[] prefix = KeySpace.Bytes(kind.StoragePrefix(target.Namespace));
        long weight = 0;
        foreach (KeyValue pair in now.Scan(prefix, KeySpace.End(prefix)))
        {
            weight += Of(pair.Value.Length, 1);
            if (weight >= LongList) return unknown;
        }
        return weight;
    }
}
