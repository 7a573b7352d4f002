using System.Text;
using Hive.Cel.Costs;
using Hive.Cel.Expressions;
using Hive.Cel.Functions;
using Hive.Cel.Syntax;

namespace Hive.Cel;

/// <summary>The variables and functions that are available to expressions for one purpose.</summary>
public sealed class CelEnvironment
{
    /// <summary>Maximum length of an expression, in characters.</summary>
    public const int SourceLength = 100_000;

    private readonly SortedDictionary<string, CelType> _variables = new(StringComparer.Ordinal);
    private readonly FunctionTable _functions;
    private readonly Func<string, CelType?>? _messages;

    /// <param name="libraries">Functions in addition to those that are always available.</param>
    public CelEnvironment(IEnumerable<KeyValuePair<string, CelType>> variables, params IEnumerable<Overload> libraries)
        : this(variables, new FunctionTable([.. StandardLibrary.All, .. libraries]), null)
    {
    }

    private CelEnvironment(IEnumerable<KeyValuePair<string, CelType>> variables, FunctionTable functions, Func<string, CelType?>? messages)
    {
        _messages = messages;
        _functions = functions;
        foreach (var (name, type) in variables) _variables[name] = type;
    }

    /// <summary>The same functions with additional variables.</summary>
    public CelEnvironment With(params IEnumerable<KeyValuePair<string, CelType>> variables) =>
        new([.. _variables, .. variables], _functions, _messages);

    /// <summary>The same environment with message literals, and with additional functions.</summary>
    /// <param name="findType">Gives the type for the name of a literal, or null.</param>
    public CelEnvironment WithMessages(Func<string, CelType?> findType, params IEnumerable<Overload> functions) =>
        new(_variables, _functions.With(functions), findType);

    /// <summary>
    /// Parses an expression and checks its types. <paramref name="error"/> describes the first
    /// errors with their place.
    /// </summary>
    /// <param name="wanted">The required type of the result.</param>
    public CelProgram? Compile(string source, CelType wanted, out string error)
    {
        if (source.Length > SourceLength)
        {
            error = $"ERROR: <input>:1:1: expression code point size exceeds limit: size: {source.Length}, limit {SourceLength}";
            return null;
        }
        var checker = new Checker(_variables) { Messages = _messages };
        var (read, wrong) = Parser.Parse(source, _functions, checker.Object);
        if (read is null)
        {
            error = Describe(source, [wrong!.Value]);
            return null;
        }
        CelType type = read.Check(checker);
        if (checker.Errors.Count > 0)
        {
            error = Describe(source, checker.Errors);
            return null;
        }
        if (!wanted.Accepts(type))
        {
            error = $"must evaluate to {wanted}";
            return null;
        }
        error = "";
        string objection = checker.Objections.Count > 0 ? Describe(source, checker.Objections)
            : wanted.Kind == CelTypeKind.Dyn || wanted.IsSameAs(type, exactly: false) ? ""
            : $"must evaluate to {wanted} but got {type}";
        return new CelProgram(read, type, checker.Used) { Objection = objection };
    }

    private static string Describe(string source, IReadOnlyList<(int Position, string Message)> errors)
    {
        var text = new StringBuilder();
        foreach (var (position, message) in errors.Take(10))
        {
            int line = source.AsSpan(0, position).Count('\n') + 1;
            int start = position == 0 ? 0 : source.LastIndexOf('\n', position - 1) + 1;
            int end = source.IndexOf('\n', position);
            string shown = source[start..(end < 0 ? source.Length : end)];
            if (text.Length > 0) text.Append('\n');
            text.Append("ERROR: <input>:").Append(line).Append(':').Append(position - start + 1).Append(": ").Append(message)
                .Append("\n | ").Append(shown).Append("\n | ").Append('.', position - start).Append('^');
        }
        return text.ToString();
    }
}

/// <summary>A compiled expression. Pure: the same variables always give the same value.</summary>
public sealed class CelProgram
{
    /// <summary>Maximum cost of one evaluation.</summary>
    public const long CallUnits = 1_000_000;

    /// <summary>Maximum cost of all evaluations for one object.</summary>
    public const long ObjectUnits = 10_000_000;

    public static readonly CelError TooExpensive = new("operation cancelled: actual cost limit exceeded");

    private readonly Expression _root;
    private readonly SortedSet<string> _used;

    internal CelProgram(Expression root, CelType type, SortedSet<string> used) => (_root, Type, _used) = (root, type, used);

    public CelType Type { get; }

    /// <summary>
    /// Why Kubernetes would not compile the expression. Empty if it would. New expressions with an
    /// objection are refused, but stored ones are evaluated, because earlier releases accepted them.
    /// </summary>
    public string Objection { get; internal init; } = "";

    /// <summary>The highest cost of one evaluation, as Kubernetes estimates it.</summary>
    /// <param name="variables">The extent of each variable.</param>
    public double EstimateCost(CelExtent variables) => _root.Measure(new Estimator(variables)).Cost;

    /// <summary>True if the expression uses the variable.</summary>
    public bool Uses(string variable) => _used.Contains(variable);

    /// <summary>The result, or a <see cref="CelError"/>.</summary>
    public object? Evaluate(CelMap variables, CelBudget budget)
    {
        var evaluation = new Evaluation(variables, CallUnits, budget);
        object? value = _root.Evaluate(evaluation);
        return evaluation.IsExhausted ? TooExpensive : value;
    }
}

/// <summary>Variables by name.</summary>
public sealed class CelVariables(params IReadOnlyList<(string Name, object? Value)> values) : CelMap
{
    public override int Count => values.Count;

    public override IEnumerable<object?> Keys => values.Select(value => value.Name);

    public override bool IsMap => false;

    public override bool TryGet(object? key, out object? value)
    {
        foreach (var (name, known) in values)
        {
            if (name != key as string) continue;
            value = known;
            return true;
        }
        value = null;
        return false;
    }
}
