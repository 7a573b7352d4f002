using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;

namespace Hive.Objects;

/// <summary>
/// One field of a <see cref="TypeSchema"/>: its attributes, and compiled access to the property.
/// </summary>
public abstract class FieldSchema
{
    private bool? _hasRules;

    private protected FieldSchema(PropertyInfo property, FieldAttribute attribute)
    {
        Property = property;
        Attribute = attribute;
        EncodedName = JsonEncodedText.Encode(attribute.Name);
        OwnedName = JsonEncodedText.Encode("f:" + attribute.Name);
        MergesByPatch = attribute.Patch?.Split(',').Contains("merge") ?? false;
        RetainsKeys = attribute.Patch?.Split(',').Contains("retainKeys") ?? false;
        MapKeys = attribute.ListKeys?.Split(',') ?? [];
        EnumValues = attribute.Enum is null ? [] : [.. Constants(attribute.Enum).Order(StringComparer.Ordinal)];
    }

    public string Name => Attribute.Name;

    /// <summary>The property of the C# record.</summary>
    public PropertyInfo Property { get; }

    /// <summary>The declaration of the field.</summary>
    public FieldAttribute Attribute { get; }

    public abstract ValueShape Shape { get; }

    /// <summary>Strategic merge patch merges elements instead of replacing the list.</summary>
    public bool MergesByPatch { get; }

    /// <summary>
    /// Strategic merge patch accepts <c>$retainKeys</c> for this field (unions such as a volume's
    /// source).
    /// </summary>
    public bool RetainsKeys { get; }

    /// <summary>A strategic merge patch replaces this object as a whole.</summary>
    public bool IsReplacedByPatch => Attribute.Patch == "replace";

    /// <summary>Keys of a list of type <c>map</c>.</summary>
    public IReadOnlyList<string> MapKeys { get; }

    /// <summary>The allowed values in order; empty if all values are allowed.</summary>
    public IReadOnlyList<string> EnumValues { get; }

    /// <summary>Whether validation has anything to look at in a value: a rule of the field, or an object that may have some.</summary>
    internal bool HasRules => _hasRules ??= RulesIn(Shape);

    /// <summary>Whether the field has a default, or holds objects whose fields may have one.</summary>
    internal bool MayHaveDefaults => !string.IsNullOrEmpty(Attribute.Default) || HoldsObjects(Shape);

    internal JsonEncodedText EncodedName { get; }

    /// <summary>The field as <c>managedFields</c> names it.</summary>
    internal JsonEncodedText OwnedName { get; }

    /// <summary>The value, boxed.</summary>
    public abstract object? Get(object owner);

    /// <summary>Sets the value. Allowed only while no other code has a reference to the object.</summary>
    internal abstract void Set(object owner, object? value);

    /// <summary>Whether the field is left out when the object is written.</summary>
    public abstract bool IsEmpty(object owner);

    /// <summary>Whether the field is written to the JSON of its owner.</summary>
    internal bool IsWritten(object owner) => !IsEmpty(owner) || (Attribute.Always && Get(owner) is not null);

    /// <summary>Replaces the object in the field, or each one in its list or map. See <see cref="Set"/>.</summary>
    internal abstract void ChangeObjects(object owner, Func<TypeSchema, object, object> change);

    internal abstract bool Same(object left, object right);
    internal abstract void WriteJson(Utf8JsonWriter writer, object owner);
    internal abstract void ReadJson(ref Utf8JsonReader reader, object owner, DecodeContext context);

    /// <summary>
    /// Takes the value from the earlier version of its owner, if the bytes of both are the same up to its end. Otherwise the value is still to be read, and finds its own earlier version
    /// in the context.
    /// </summary>
    internal abstract bool TryShareJson(ref Utf8JsonReader reader, object owner, object earlier, DecodeContext context);

    internal abstract void WriteProto(ReverseProtoWriter writer, object owner);
    internal abstract void ReadProto(ref ProtoReader reader, object owner, ref object? pending);
    internal abstract void FinishProto(object owner, object pending);

    /// <summary>
    /// Whether defaulting would change the field. If so, <paramref name="value"/> is the new value.
    /// </summary>
    internal abstract bool TryDefault(object owner, [NotNullWhen(true)] out object? value);

    private static bool HoldsObjects(ValueShape? shape) =>
        shape is not null && (shape.Kind == ShapeKind.Object || HoldsObjects(shape.Element));

    private bool RulesIn(ValueShape shape) => shape.Kind switch
    {
        ShapeKind.Object => true,
        ShapeKind.List => RulesIn(shape.Element!),
        ShapeKind.String => EnumValues.Count > 0 || Attribute.Syntax != TextSyntax.Any,
        ShapeKind.Int32 or ShapeKind.Int64 => Attribute.Minimum != long.MinValue || Attribute.Maximum != long.MaxValue,
        _ => false,
    };

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = SchemaFactory.Kept)]
    private static IEnumerable<string> Constants(Type type) =>
        type.GetFields(BindingFlags.Public | BindingFlags.Static).Where(field => field.IsLiteral)
            .Select(field => (string)field.GetRawConstantValue()!);
}

/// <summary>A field with known types, so that access needs no boxing.</summary>
internal sealed class Field<TOwner, TValue> : FieldSchema where TOwner : class
{
    private readonly Func<TOwner, TValue> _get;
    private Action<TOwner, TValue>? _set;
    private readonly ValueCodec<TValue> _codec;
    private readonly TValue _default;

    internal Field(PropertyInfo property, FieldAttribute attribute, ValueCodec<TValue> codec) : base(property, attribute)
    {
        _get = property.GetMethod!.CreateDelegate<Func<TOwner, TValue>>();
        _codec = codec;
        _default = string.IsNullOrEmpty(attribute.Default) ? default! : _codec.ParseDefault(attribute.Default);
    }

    // Created at the first use. Most fields are never read from a body, and creating all delegates would slow down the
    // start.
    private Action<TOwner, TValue> Setter => _set ??= Property.SetMethod!.CreateDelegate<Action<TOwner, TValue>>();

    public override ValueShape Shape => _codec.Shape;

    public override object? Get(object owner) => _get((TOwner)owner);

    internal override void Set(object owner, object? value) => Setter((TOwner)owner, (TValue)value!);

    public override bool IsEmpty(object owner)
    {
        var value = _get((TOwner)owner);
        return value is null || _codec.IsEmpty(value);
    }

    internal override void ChangeObjects(object owner, Func<TypeSchema, object, object> change) =>
        Setter((TOwner)owner, _codec.ChangeObjects(_get((TOwner)owner), change));

    internal override bool Same(object left, object right)
    {
        var (a, b) = (_get((TOwner)left), _get((TOwner)right));
        if (a is null || b is null) return a is null && b is null;
        return _codec.Same(a, b);
    }

    internal override void WriteJson(Utf8JsonWriter writer, object owner)
    {
        var value = _get((TOwner)owner);
        if (value is null || (!Attribute.Always && _codec.IsEmpty(value))) return;
        writer.WritePropertyName(EncodedName);
        _codec.WriteJson(writer, value);
    }

    internal override void ReadJson(ref Utf8JsonReader reader, object owner, DecodeContext context)
    {
        if (reader.TokenType == JsonTokenType.Null) return;
        context.Enter(Name);
        Setter((TOwner)owner, _codec.ReadJson(ref reader, context));
        context.Leave();
    }

    internal override bool TryShareJson(ref Utf8JsonReader reader, object owner, object earlier, DecodeContext context)
    {
        if (reader.TokenStartIndex >= context.SharedBytes) return false;
        var behind = reader;
        behind.Skip();
        // A number ends only at the byte after it. Otherwise 12 would match the start of 123.
        if (behind.BytesConsumed + (reader.TokenType == JsonTokenType.Number ? 1 : 0) <= context.SharedBytes)
        {
            Setter((TOwner)owner, _get((TOwner)earlier));
            reader = behind;
            return true;
        }
        if (Shape.Kind == ShapeKind.Object) context.Earlier = _get((TOwner)earlier);
        return false;
    }

    internal override void WriteProto(ReverseProtoWriter writer, object owner)
    {
        var value = _get((TOwner)owner);
        if (value is null || (!Attribute.Always && _codec.IsEmpty(value))) return;
        _codec.WriteProto(writer, Attribute.Number, value);
    }

    internal override void ReadProto(ref ProtoReader reader, object owner, ref object? pending) =>
        Setter((TOwner)owner, _codec.ReadProto(ref reader, _get((TOwner)owner), ref pending));

    internal override void FinishProto(object owner, object pending) => Setter((TOwner)owner, _codec.Finish(_get((TOwner)owner), pending));

    internal override bool TryDefault(object owner, [NotNullWhen(true)] out object? value)
    {
        value = null;
        var current = _get((TOwner)owner);
        if (current is null || _codec.IsEmpty(current))
        {
            if (string.IsNullOrEmpty(Attribute.Default)) return false;
            value = _default;
            return value is not null;
        }
        var defaulted = _codec.WithDefaults(current);
        if (typeof(TValue).IsValueType || ReferenceEquals(defaulted, current)) return false;
        value = defaulted;
        return value is not null;
    }
}
