using Hive.Objects;

namespace Hive.Control;

/// <summary>A record at a revision. Immutable, because views share it.</summary>
public abstract class Stored(ObjectKey key, Revision createdAt, Revision modifiedAt)
{
    public ObjectKey Key { get; } = key;

    /// <summary>The revision at which the record was created. Identifies it like a UID.</summary>
    public Revision CreatedAt { get; } = createdAt;

    /// <summary>The revision of the last change: the object's <c>resourceVersion</c>.</summary>
    public Revision ModifiedAt { get; } = modifiedAt;

    /// <summary>The record has not changed since this time. After a rebuild of the model, it may be much older.</summary>
    public LogTime UnchangedSince { get; internal set; }

    /// <summary>For a node: since when it has had all its NoExecute taints without <c>timeAdded</c>, which kubectl leaves out.</summary>
    public LogTime TaintedSince { get; internal set; }

    /// <summary>The Kubernetes object. Null for Hive's own records.</summary>
    public abstract HiveObject? Object { get; }

    /// <summary>Like <see cref="Object"/>, but may lack content that is left in the store. Cheap.</summary>
    public abstract HiveObject? Outline { get; }

    /// <summary>Has the object's content. Null if the record has all of it.</summary>
    internal StoredContent? Content { get; init; }

    /// <summary>True if its bytes contain a field twice. Then later versions cannot share parts with it.</summary>
    internal bool HasDuplicates { get; init; }

    /// <summary>Metadata of the object. Empty for Hive's own records.</summary>
    public virtual ObjectMeta Metadata => Outline?.Metadata ?? NoMetadata;

    /// <summary>True if the object was not decoded yet (<see cref="UnreadEvent"/>).</summary>
    internal virtual bool IsUnread => false;

    public string Uid => Metadata.Uid;

    /// <summary>True if the object is being deleted. It disappears when no finalizer is left.</summary>
    public bool IsTerminating => Metadata.DeletionTimestamp is not null;

    private static readonly ObjectMeta NoMetadata = new();

    public override string ToString() => $"{Key}@{ModifiedAt}";
}

/// <inheritdoc/>
public sealed class Stored<T> : Stored where T : class
{
    private readonly UnreadEvent? _unread;
    private T? _value;

    public Stored(ObjectKey key, Revision createdAt, Revision modifiedAt, T value) : base(key, createdAt, modifiedAt) => _value = value;

    /// <summary>For <see cref="Event"/> only.</summary>
    internal Stored(ObjectKey key, Revision createdAt, Revision modifiedAt, UnreadEvent unread) : base(key, createdAt, modifiedAt) =>
        _unread = unread;

    /// <summary>Content that is left in the store is decoded at each call.</summary>
    public T Value => Content?.Read(this) ?? _value ?? Read();

    public override HiveObject? Object => Value as HiveObject;

    public override HiveObject? Outline => (_value ?? Read()) as HiveObject;

    public override ObjectMeta Metadata => _unread?.Metadata ?? base.Metadata;

    internal override bool IsUnread => _value is null;

    /// <summary>Several threads may decode the same event. The results are equal.</summary>
    private T Read() => _value = (T)(object)_unread!.Read();
}

/// <summary>A change of one record. Before is null for a creation, After is null for a deletion.</summary>
public readonly record struct Change(ObjectKey Key, Stored? Before, Stored? After, Revision At)
{
    /// <summary>The record before the change. Null if it was absent or has another type.</summary>
    public T? Was<T>() where T : class => (Before as Stored<T>)?.Value;

    /// <summary>The record after the change. Null if it was deleted or has another type.</summary>
    public T? Is<T>() where T : class => (After as Stored<T>)?.Value;
}
