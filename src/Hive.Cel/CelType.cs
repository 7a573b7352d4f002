namespace Hive.Cel;

/// <summary>The kind of a type, without its parameters.</summary>
public enum CelTypeKind
{
    /// <summary>Any value. Its type is checked during evaluation.</summary>
    Dyn,
    Null,
    Bool,
    Int,
    Uint,
    Double,
    String,
    Bytes,
    Timestamp,
    Duration,
    List,
    Map,
    Optional,
    Type,

    /// <summary>A value with known named fields.</summary>
    Object,

    /// <summary>A value that only functions can read, such as a quantity.</summary>
    Opaque,

    /// <summary>A type parameter in a function's signature.</summary>
    Variable,
}

/// <summary>The type of an expression or a value.</summary>
public sealed class CelType
{
    private static readonly IReadOnlyDictionary<string, CelType> NoFields = new SortedDictionary<string, CelType>(StringComparer.Ordinal);

    private CelType(CelTypeKind kind, string name, params CelType[] parameters) =>
        (Kind, Name, Parameters, Fields) = (kind, name, parameters, NoFields);

    public static readonly CelType Dyn = new(CelTypeKind.Dyn, "dyn");

    /// <summary>A type that nothing has determined, such as that of the elements of <c>[]</c>. Unlike dyn, it adapts to its use.</summary>
    internal static readonly CelType Open = new(CelTypeKind.Dyn, "dyn");
    public static readonly CelType Null = new(CelTypeKind.Null, "null");
    public static readonly CelType Bool = new(CelTypeKind.Bool, "bool");
    public static readonly CelType Int = new(CelTypeKind.Int, "int");
    public static readonly CelType Uint = new(CelTypeKind.Uint, "uint");
    public static readonly CelType Double = new(CelTypeKind.Double, "double");
    public static readonly CelType String = new(CelTypeKind.String, "string");
    public static readonly CelType Bytes = new(CelTypeKind.Bytes, "bytes");
    public static readonly CelType Timestamp = new(CelTypeKind.Timestamp, "timestamp");
    public static readonly CelType Duration = new(CelTypeKind.Duration, "duration");
    public static readonly CelType Type = new(CelTypeKind.Type, "type");

    public static CelType ListOf(CelType item) => new(CelTypeKind.List, "list", item);
    public static CelType MapOf(CelType key, CelType value) => new(CelTypeKind.Map, "map", key, value);
    public static CelType OptionalOf(CelType value) => new(CelTypeKind.Optional, "optional_type", value);
    public static CelType Opaque(string name) => new(CelTypeKind.Opaque, name);
    public static CelType Variable(string name) => new(CelTypeKind.Variable, name);

    /// <summary>An object type with exactly these fields.</summary>
    public static CelType Object(string name, IReadOnlyDictionary<string, CelType> fields) => new(CelTypeKind.Object, name)
    {
        Fields = fields,
    };

    /// <summary>An object type that has every field, with any type.</summary>
    public static CelType OpenObject(string name) => new(CelTypeKind.Object, name) { OtherFields = Dyn };

    public CelTypeKind Kind { get; }
    public string Name { get; }
    public IReadOnlyList<CelType> Parameters { get; }

    /// <summary>Only for <see cref="CelTypeKind.Object"/>.</summary>
    public IReadOnlyDictionary<string, CelType> Fields { get; private init; }

    private CelType? OtherFields { get; init; }

    /// <summary>The type of a field. Null if the object has no such field.</summary>
    internal CelType? FindField(string name) => Fields.GetValueOrDefault(name) ?? OtherFields;

    internal bool IsOpen => this == Open || Parameters.Any(parameter => parameter.IsOpen);

    internal bool IsScalar => Kind == CelTypeKind.Optional ? Parameters[0].IsScalar
        : Kind is CelTypeKind.Bool or CelTypeKind.Int or CelTypeKind.Uint or CelTypeKind.Double or CelTypeKind.Timestamp
            or CelTypeKind.Duration;

    private bool IsNullable =>
        Kind is CelTypeKind.Object or CelTypeKind.Opaque or CelTypeKind.Optional or CelTypeKind.Timestamp or CelTypeKind.Duration;

    /// <param name="exactly">If false, an open type is the same as any other.</param>
    internal bool IsSameAs(CelType other, bool exactly) => this == Open || other == Open ? !exactly
        : Kind == other.Kind && Name == other.Name
            && Parameters.Zip(other.Parameters).All(pair => pair.First.IsSameAs(pair.Second, exactly));

    internal bool Accepts(CelType given) => Accepts(given, []);

    /// <summary>The element type in a comprehension. For a map, the type of its keys.</summary>
    internal CelType? Element => Kind switch
    {
        CelTypeKind.List or CelTypeKind.Map => Parameters[0],
        CelTypeKind.Dyn => this,
        _ => null,
    };

    /// <summary>
    /// True if a value of type <paramref name="given"/> can be used here. Assigns types to the
    /// signature's type parameters.
    /// </summary>
    internal bool Accepts(CelType given, SortedDictionary<string, CelType> bound)
    {
        if (Kind == CelTypeKind.Variable)
        {
            CelType known = bound.GetValueOrDefault(Name, Open);
            bound[Name] = Join(known, given);
            return known.Accepts(given);
        }
        if (Kind == CelTypeKind.Dyn || given.Kind == CelTypeKind.Dyn) return true;
        if ((given.Kind == CelTypeKind.Null && IsNullable) || (Kind == CelTypeKind.Null && given.IsNullable)) return true;
        if (Kind != given.Kind || Name != given.Name || Parameters.Count != given.Parameters.Count) return false;
        for (int i = 0; i < Parameters.Count; i++)
        {
            if (!Parameters[i].Accepts(given.Parameters[i], bound)) return false;
        }
        return true;
    }

    /// <summary>Replaces the type parameters. An unassigned one stays open.</summary>
    internal CelType With(SortedDictionary<string, CelType> bound) => Kind switch
    {
        CelTypeKind.Variable => bound.GetValueOrDefault(Name) ?? Open,
        CelTypeKind.List or CelTypeKind.Map or CelTypeKind.Optional =>
            new CelType(Kind, Name, [.. Parameters.Select(parameter => parameter.With(bound))]),
        _ => this,
    };

    /// <summary>The common type of two values.</summary>
    internal static CelType Join(CelType left, CelType right)
    {
        if (left == Open || right == Open) return left == Open ? right : left;
        if (left.Kind == CelTypeKind.Dyn || right.Kind == CelTypeKind.Dyn || !left.Accepts(right)) return Dyn;
        if (left.Kind != right.Kind) return left.Kind == CelTypeKind.Null ? right : left;
        return left.Parameters.Count == 0 ? left : new CelType(left.Kind, left.Name, [.. left.Parameters.Zip(right.Parameters, Join)]);
    }

    public override string ToString() => Parameters.Count == 0 ? Name : $"{Name}({string.Join(", ", Parameters)})";
}
