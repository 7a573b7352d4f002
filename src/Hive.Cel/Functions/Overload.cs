using Hive.Cel.Expressions;

namespace Hive.Cel.Functions;

/// <summary>
/// One signature of a function with its implementation. Signatures are written as text:
/// <c>string.contains(string): bool</c>, <c>size(list&lt;A>): int</c>.
/// </summary>
public sealed class Overload
{
    private readonly CelType[] _parameters;
    private readonly CelType _result;
    private readonly Func<Evaluation, object?[], object?> _run;
    private Func<Expression[], string?>? _check;
    private bool _takesAnyValues;

    private Overload(string name, bool isMethod, CelType[] parameters, CelType result, Func<Evaluation, object?[], object?> run) =>
        (Name, IsMethod, _parameters, _result, _run) = (name, isMethod, parameters, result, run);

    public string Name { get; }

    /// <summary>True if the first argument is written before the name.</summary>
    public bool IsMethod { get; }

    /// <summary>True if Kubernetes does not offer the function to new expressions.</summary>
    internal bool IsExtension { get; private set; }

    /// <param name="run">Must be pure. If it needs more than a fixed number of steps, it must
    /// charge them to the evaluation. The length of text arguments is already charged.</param>
    public static Overload Of(string signature, Func<Evaluation, object?[], object?> run)
    {
        int open = signature.IndexOf('('), close = signature.LastIndexOf("): ", StringComparison.Ordinal);
        Invariant.Check(open > 0 && close > 0, $"\"{signature}\" is no signature");
        string name = signature[..open];
        int dot = signature[0] == '_' ? -1 : name.LastIndexOf('.');
        // "sets.contains" is a function name; "string.contains" is a method of a type.
        bool isMethod = dot > 0 && TypeOf(name[..dot]) is not null;
        var parameters = new List<CelType>();
        if (isMethod) parameters.Add(TypeOf(name[..dot])!);
        foreach (string parameter in Split(signature[(open + 1)..close]))
        {
            parameters.Add(TypeOf(parameter) ?? throw Invariant.Fail($"\"{signature}\" has an unknown type"));
        }
        CelType result = TypeOf(signature[(close + 3)..]) ?? throw Invariant.Fail($"\"{signature}\" has an unknown result");
        return new Overload(isMethod ? name[(dot + 1)..] : name, isMethod, [.. parameters], result, run);
    }

    public static Overload Of(string signature, Func<object?[], object?> run) => Of(signature, (_, arguments) => run(arguments));

    /// <summary>Marks a function that only stored expressions may use: see <see cref="CelProgram.Objection"/>.</summary>
    public Overload AsExtension()
    {
        IsExtension = true;
        return this;
    }

    /// <summary>Adds a check of the arguments as they are written. The check returns an objection, or null.</summary>
    internal Overload Checking(Func<Expression[], string?> check)
    {
        _check = check;
        return this;
    }

    /// <summary>Marks a function whose signature serves only the type check, because it handles all values.</summary>
    internal Overload ForAnyValues()
    {
        _takesAnyValues = true;
        return this;
    }

    internal string? Problem(Expression[] arguments) => _check?.Invoke(arguments);

    /// <summary>Null if the arguments do not match.</summary>
    internal CelType? ResultFor(CelType[] given)
    {
        if (given.Length != _parameters.Length) return null;
        var bound = new SortedDictionary<string, CelType>(StringComparer.Ordinal);
        for (int i = 0; i < given.Length; i++)
        {
            if (!_parameters[i].Accepts(given[i], bound)) return null;
        }
        return _result.With(bound);
    }

    internal bool Takes(object?[] values)
    {
        if (values.Length != _parameters.Length) return false;
        for (int i = 0; i < values.Length && !_takesAnyValues; i++)
        {
            CelType wanted = _parameters[i];
            bool fits = wanted.Kind switch
            {
                CelTypeKind.Dyn or CelTypeKind.Variable => true,
                CelTypeKind.Bool => values[i] is bool,
                CelTypeKind.Int => values[i] is long,
                CelTypeKind.Uint => values[i] is ulong,
                CelTypeKind.Double => values[i] is double,
                CelTypeKind.String => values[i] is string,
                CelTypeKind.Bytes => values[i] is CelBytes,
                CelTypeKind.Timestamp => values[i] is CelTimestamp,
                CelTypeKind.Duration => values[i] is CelDuration,
                CelTypeKind.List => values[i] is IReadOnlyList<object?>,
                CelTypeKind.Map => values[i] is CelMap,
                CelTypeKind.Optional => values[i] is CelOptional,
                CelTypeKind.Opaque => values[i] is CelOpaque opaque && opaque.Type.Name == wanted.Name,
                _ => values[i] is CelType,
            };
            if (!fits) return false;
        }
        return true;
    }

    internal object? Run(Evaluation evaluation, object?[] arguments) => _run(evaluation, arguments);

    /// <summary>Null if the text is not a type.</summary>
    private static CelType? TypeOf(string text)
    {
        int open = text.IndexOf('<');
        if (open > 0)
        {
            CelType[] inner = [.. Split(text[(open + 1)..^1]).Select(part => TypeOf(part) ?? CelType.Dyn)];
            return text[..open] switch
            {
                "list" => CelType.ListOf(inner[0]),
                "map" => CelType.MapOf(inner[0], inner[1]),
                "optional" => CelType.OptionalOf(inner[0]),
                _ => null,
            };
        }
        return text switch
        {
            "dyn" => CelType.Dyn,
            "bool" => CelType.Bool,
            "int" => CelType.Int,
            "uint" => CelType.Uint,
            "double" => CelType.Double,
            "string" => CelType.String,
            "bytes" => CelType.Bytes,
            "timestamp" => CelType.Timestamp,
            "duration" => CelType.Duration,
            "type" => CelType.Type,
            [>= 'A' and <= 'Z'] => CelType.Variable(text),
            _ when text.Contains('.') && char.IsAsciiLetterUpper(text[text.LastIndexOf('.') + 1]) => CelType.Opaque(text),
            _ => null,
        };
    }

    private static IEnumerable<string> Split(string list)
    {
        int depth = 0, from = 0;
        for (int i = 0; i < list.Length; i++)
        {
            depth += list[i] switch { '<' => 1, '>' => -1, _ => 0 };
            if (list[i] != ',' || depth > 0) continue;
            yield return list[from..i].Trim();
            from = i + 1;
        }
        if (list.Length > 0) yield return list[from..].Trim();
    }
}

/// <summary>All functions that expressions can call.</summary>
internal sealed class FunctionTable
{
    private readonly SortedDictionary<string, List<Overload>> _functions = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, List<Overload>> _methods = new(StringComparer.Ordinal);

    public FunctionTable(IEnumerable<Overload> overloads)
    {
        foreach (Overload overload in overloads)
        {
            SortedDictionary<string, List<Overload>> table = overload.IsMethod ? _methods : _functions;
            if (!table.TryGetValue(overload.Name, out List<Overload>? same)) table[overload.Name] = same = [];
            same.Add(overload);
        }
    }

    public FunctionTable With(IEnumerable<Overload> more) =>
        new(_functions.Values.Concat(_methods.Values).SelectMany(same => same).Concat(more));

    public bool Has(string function) => _functions.ContainsKey(function);

    public IReadOnlyList<Overload> Find(string name, bool isMethod) => (isMethod ? _methods : _functions).GetValueOrDefault(name) ?? [];
}
