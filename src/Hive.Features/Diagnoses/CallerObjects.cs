using System.Text;
using Hive.Api.Callers;
using Hive.Api.Storage;
using Hive.Diagnoses;
using Hive.Objects;
using Hive.Primitives;
using Hive.Store;

namespace Hive.Features.Diagnoses;

/// <summary>The objects of a snapshot and the rights of a caller, in the form that diagnoses use.</summary>
internal sealed class CallerObjects(
    ObjectStorage storage, StoreSnapshot at, ResourceCatalog kinds, Func<AccessRequest, bool> allows, WorkBudget budget) : IObjectSource
{
    public ResourceCatalog Kinds => kinds;

    public ClusterSettings Settings => StoredSettings.Read(at);

    public HiveObject? Find(KindDefinition kind, string space, string name) =>
        at.Get(KeySpace.Bytes(kind.StorageKey(space, name))) is { } pair ? Decode(kind, space, pair) : null;

    public IEnumerable<HiveObject> Scan(KindDefinition kind, string space, string prefix)
    {
        byte[] from = KeySpace.Bytes(kind.StorageKey(space, prefix));
        return at.Scan(from, KeySpace.End(from)).Select(pair => Decode(kind, space, pair));
    }

    public bool MayRead(KindDefinition kind, string space, string name, string subresource = "") =>
        allows(Access(kind, space, name, subresource));

    /// <summary>As in a request for a Namespace, the roles within that namespace count.</summary>
    private static AccessRequest Access(KindDefinition kind, string space, string name, string subresource = "") =>
        new(name.Length == 0 ? "list" : "get", kind.Group, kind.Plural, subresource,
            kind == KindOf<Namespace>.Definition ? name : space, name);

    /// <summary>One Secret that this queen cannot decrypt must not hide all other diagnoses.</summary>
    private HiveObject Decode(KindDefinition kind, string space, KeyValue pair)
    {
        budget.Charge(pair.Value.Length / WorkBudget.BytesPerStep);
        try
        {
            return storage.Decode(kind, pair);
        }
        catch (UndecryptableObjectException failure)
        {
            string name = Encoding.UTF8.GetString(pair.Key.Span)[kind.StoragePrefix(space).Length..];
            StringMap annotations = StringMap.Of((IObjectSource.Undecodable, failure.Message));
            return kind.Blank() with { Metadata = new ObjectMeta { Name = name, Namespace = space, Annotations = annotations } };
        }
    }
}
