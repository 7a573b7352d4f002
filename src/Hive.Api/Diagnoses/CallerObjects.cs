using Hive.Api.Authentication;
using Hive.Api.Authorization;
using Hive.Api.Storage;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Diagnoses;

/// <summary>The objects of a snapshot and the rights of a caller, in the form that diagnoses use.</summary>
internal sealed class CallerObjects(ObjectStorage storage, StoreSnapshot at, ResourceCatalog kinds, Authorizer authorizer, Caller user)
    : IObjectSource
{
    public ResourceCatalog Kinds => kinds;

    public HiveObject? Find(KindDefinition kind, string space, string name) => storage.Find(at, kind, space, name)?.Value;

    public IEnumerable<HiveObject> Scan(KindDefinition kind, string space, string prefix)
    {
        byte[] from = KeySpace.Bytes(kind.StorageKey(space, prefix));
        return at.Scan(from, KeySpace.End(from)).Select(pair => storage.Decode(kind, pair));
    }

    public bool MayRead(KindDefinition kind, string space, string name, string subresource = "") =>
        authorizer.Decide(user, Access(kind, space, name, subresource)).Allowed;

    /// <summary>As in a request for a Namespace, the roles within that namespace count.</summary>
    public static AccessRequest Access(KindDefinition kind, string space, string name, string subresource = "") =>
        new(name.Length == 0 ? "list" : "get", kind.Group, kind.Plural, subresource, kind == KindOf<Namespace>.Definition ? name : space, name);
}
