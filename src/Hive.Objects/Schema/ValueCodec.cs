using System.Reflection;
using System.Text.Json;

namespace Hive.Objects;

/// <summary>
/// A codec whose value type is unknown to the caller. The methods that create other generic types
/// are here, because only the codec knows its type. This way the compiler sees every combination
/// and can compile it ahead of time.
/// </summary>
internal abstract class ValueCodec
{
    /// <summary>Creates a field of <typeparamref name="TOwner"/> with values of this codec's type.</summary>
    internal abstract FieldSchema FieldOf<TOwner>(PropertyInfo property, FieldAttribute attribute) where TOwner : class;

    /// <summary>The codec for the same value if it can be absent.</summary>
    internal virtual ValueCodec Nullable() => throw Invariant.Fail($"{GetType().Name} is not of a value type");

    /// <summary>
    /// The codec for a list of such values. If <paramref name="isWrapped"/>, the list is inside a
    /// separate message in protobuf.
    /// </summary>
    internal virtual ValueCodec ListOf(bool isWrapped) => throw Invariant.Fail($"no schema has lists of what {GetType().Name} reads");

    /// <summary>The codec for a map with such values.</summary>
    internal virtual ValueCodec MapOf() => throw Invariant.Fail($"no schema has maps of what {GetType().Name} reads");
}

/// <summary>
/// Reads, writes and compares values of one type, in JSON and in protobuf. Codecs have no state and
/// contain each other: a list codec contains the codec of its elements.
/// </summary>
internal abstract class ValueCodec<T> : ValueCodec
{
    internal sealed override FieldSchema FieldOf<TOwner>(PropertyInfo property, FieldAttribute attribute) =>
        new Field<TOwner, T>(property, attribute, this);

    internal abstract ValueShape Shape { get; }

    /// <summary>
    /// The value of an element in a list or map that is null or missing in the input. It is never
    /// null.
    /// </summary>
    internal abstract T Empty { get; }

    /// <summary>Whether this value means "absent" in a field that can be absent.</summary>
    internal virtual bool MeansAbsent(T value) => false;

    /// <summary>Whether the value may be left out when written.</summary>
    internal abstract bool IsEmpty(T value);

    internal abstract void WriteJson(Utf8JsonWriter writer, T value);

    /// <summary>
    /// Reads one value, which is never <c>null</c>. The reader must be at its first token, and is
    /// left at its last.
    /// </summary>
    internal abstract T ReadJson(ref Utf8JsonReader reader, DecodeContext context);

    /// <summary>Writes the field with its tag. The writer runs backwards: last byte first.</summary>
    internal abstract void WriteProto(ReverseProtoWriter writer, int number, T value);

    /// <summary>
    /// Reads one occurrence of the field. Values of repeated fields are collected in
    /// <paramref name="pending"/> until <see cref="Finish"/>.
    /// </summary>
    internal abstract T ReadProto(ref ProtoReader reader, T current, ref object? pending);

    /// <summary>Called once per message for each field that has collected values.</summary>
    internal virtual T Finish(T current, object pending) => current;

    internal abstract bool Same(T left, T right);

    /// <summary>Parses the text of <see cref="FieldAttribute.Default"/>.</summary>
    internal virtual T ParseDefault(string text) => throw Invariant.Fail($"{typeof(T).Name} has no default text");

    /// <summary>
    /// The value with all defaults set at every level below it; the same reference if nothing
    /// changed.
    /// </summary>
    internal virtual T WithDefaults(T value) => value;

    /// <summary>Replaces an object, or each object of a list or map.</summary>
    internal virtual T ChangeObjects(T value, Func<TypeSchema, object, object> change) => value;
}
