using Hive.Api.Limits;
using Hive.Api.Storage;
using Hive.Objects;

namespace Hive.Api.Verbs;

/// <summary>
/// Encodes the items of lists in one form, and keeps them until they change. Encoding thousands of
/// objects again took most of the time of a list.
/// </summary>
internal sealed class EncodedItems(ApiLimits limits, Func<HiveObject, byte[]> encode)
{
    private readonly RevisionCache<ItemKey, byte[]> _encoded = new(limits.DecodedObjects, limits.EncodedBytes);

    private readonly record struct ItemKey(KindDefinition Kind, string Uid, string Revision);

    /// <param name="items">Objects as they are stored.</param>
    public byte[][] Of(KindDefinition kind, IReadOnlyList<HiveObject> items) => [.. items.Select(item => Encode(kind, item))];

    private byte[] Encode(KindDefinition kind, HiveObject item)
    {
        // An object that another program wrote into the store may have no identity.
        if (item.Metadata.Uid.Length == 0) return encode(item);
        var key = new ItemKey(kind, item.Metadata.Uid, item.Metadata.ResourceVersion);
        if (_encoded.Find(key) is { } known) return known;
        byte[] encoded = encode(item);
        _encoded.Add(key, encoded, encoded.Length);
        return encoded;
    }
}
