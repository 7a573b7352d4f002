using System.Text;

namespace Hive.Objects;

/// <summary>
/// Converts objects to and from the bytes in the store, and encrypts those of confidential kinds.
/// The API server and the controllers of a member share one codec, so that a change of keys applies
/// to both at once.
/// </summary>
/// <param name="podParts">Lets the pods that are read share their equal parts. Null: they share nothing.</param>
public sealed class StorageCodec(EncryptionKeys keys, RecentParts? podParts = null)
{
    private volatile EncryptionKeys _keys = keys;

    /// <summary>Can be replaced at any time.</summary>
    public EncryptionKeys Keys
    {
        get => _keys;
        set => _keys = value;
    }

    /// <summary>
    /// The bytes to store for an object. The same object and keys always give the same bytes.
    /// </summary>
    public byte[] Write(KindDefinition kind, HiveObject item) =>
        Protect(kind, Encoding.UTF8.GetBytes(kind.StorageKey(item.Metadata.Namespace, item.Metadata.Name)), kind.WriteStored(item));

    /// <summary>The bytes to store for an object that is already serialized.</summary>
    public byte[] Protect(KindDefinition kind, ReadOnlySpan<byte> storeKey, byte[] plain) =>
        kind.IsConfidential && Keys.Writing is { } key ? key.Encrypt(storeKey, plain) : plain;

    /// <summary>
    /// Reads an object from a key-value pair. If that fails, the result contains the reason.
    /// </summary>
    public Decoded<HiveObject> Read(
        KindDefinition kind, ReadOnlySpan<byte> storeKey, ReadOnlyMemory<byte> stored, EarlierVersion? earlier = null)
    {
        if (podParts is not null && kind is PodKind && stored.Span is [(byte)'{', ..])
        {
            return HiveJson.Read(kind.Schema, stored, strict: false, earlier, podParts).Cast<HiveObject>();
        }
        if (!kind.IsConfidential) return kind.ReadStored(stored, earlier);
        return Keys.Decrypt(storeKey, stored, out string? problem) is { } plain
            ? kind.ReadStored(plain)
            : Decoded<HiveObject>.Failed(problem!);
    }
}
