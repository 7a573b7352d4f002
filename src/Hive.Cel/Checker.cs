using Hive.Cel.Expressions;

namespace Hive.Cel;

/// <summary>Determines the types within an expression, and reports type errors.</summary>
internal sealed class Checker(IReadOnlyDictionary<string, CelType> variables)
{
    private readonly Stack<(string Name, CelType Type)> _locals = [];

    public List<(int Position, string Message)> Errors { get; } = [];

    /// <summary>What Kubernetes refuses although Hive can evaluate it.</summary>
    public List<(int Position, string Message)> Objections { get; } = [];

    /// <summary>True where the elements of a literal may have different types.</summary>
    public bool AllowsMixedLiterals { get; set; }

    /// <summary>Finds the type of a message literal by its name.</summary>
    public Func<string, CelType?>? Messages { get; init; }

    public static string Undeclared(string name) => $"undeclared reference to '{name}' (in container '')";

    /// <summary>True if a name with dots is a variable or a type, and no local variable hides it.</summary>
    public bool IsQualifiedName(string name) => (variables.ContainsKey(name) || TypeNames.Find(name) is not null)
        && !_locals.Any(local => name.StartsWith(local.Name + ".", StringComparison.Ordinal));

    public void Object(int position, string message) => Objections.Add((position, message));

    /// <summary>The variables that the expression uses.</summary>
    public SortedSet<string> Used { get; } = new(StringComparer.Ordinal);

    /// <summary>Null if there is no such variable.</summary>
    public CelType? TypeOf(string name)
    {
        foreach (var (local, type) in _locals)
        {
            if (local == name) return type;
        }
        Used.Add(name);
        return variables.GetValueOrDefault(name) ?? (TypeNames.Find(name) is null ? null : CelType.Type);
    }

    /// <summary>Checks a part with additional local variables.</summary>
    public CelType Within(IReadOnlyList<(string Name, CelType Type)> locals, Expression part)
    {
        foreach (var local in locals) _locals.Push(local);
        CelType type = part.Check(this);
        foreach (var _ in locals) _locals.Pop();
        return type;
    }

    public void Expect(Expression part, CelType wanted) => Expect(part.Position, part.Check(this), wanted);

    public CelType Expect(int position, CelType given, CelType wanted) =>
        wanted.Accepts(given) ? CelType.Join(wanted, given) : Error(position, Mismatch(wanted, given));

    /// <summary>The type of the elements, the keys or the values of a literal.</summary>
    public CelType CommonType(IEnumerable<(bool Optional, Expression Value)> elements)
    {
        CelType common = CelType.Open;
        foreach (var (optional, value) in elements)
        {
            CelType type = Unwrapped(value, optional);
            if (!AllowsMixedLiterals && !common.IsSameAs(type, exactly: false)) Object(value.Position, Mismatch(common, type));
            common = CelType.Join(common, type);
        }
        return common;
    }

    private static string Mismatch(CelType wanted, CelType given) => $"expected type '{wanted}' but found '{given}'";

    /// <summary>The type of an element. For an optional element, the type of its value.</summary>
    private CelType Unwrapped(Expression value, bool optional)
    {
        CelType type = value.Check(this);
        if (!optional) return type;
        Expect(value.Position, type, CelType.OptionalOf(CelType.Dyn));
        return type.Kind == CelTypeKind.Optional ? type.Parameters[0] : CelType.Dyn;
    }

    /// <summary>
    /// Reports an error and returns a type that fits everywhere, so that one mistake causes only
    /// one error.
    /// </summary>
    public CelType Error(int position, string message)
    {
        Errors.Add((position, message));
        return CelType.Dyn;
    }
}
