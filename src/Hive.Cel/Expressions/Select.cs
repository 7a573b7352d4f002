using Hive.Cel.Costs;

namespace Hive.Cel.Expressions;

/// <summary><c>value.field</c>, and <c>value.?field</c>, which returns an optional.</summary>
internal sealed class Select(int position, Expression target, string member, bool optional) : Expression(position)
{
    /// <summary>Set if the whole path is one name, such as <c>net.IP</c>.</summary>
    private Identifier? _qualified;

    public bool IsOptional => optional;

    public Expression Target => target;

    public override string? Path { get; } = optional || target.Path is not { } parent ? null : $"{parent}.{member}";

    protected override CelType Infer(Checker checker)
    {
        if (Path is { } name && checker.IsQualifiedName(name)) return (_qualified = new Identifier(Position, name)).Check(checker);
        CelType from = target.Check(checker);
        bool chained = from.Kind == CelTypeKind.Optional;
        CelType found = FieldOf(chained ? from.Parameters[0] : from, checker);
        return optional || chained ? CelType.OptionalOf(found) : found;
    }

    protected override object? Compute(Evaluation evaluation) =>
        _qualified is not null ? _qualified.Evaluate(evaluation) : Members.At(target.Evaluate(evaluation), member, optional);

    protected override Estimate Guess(Estimator scope)
    {
        if (_qualified is not null) return _qualified.Measure(scope);
        Estimate from = target.Measure(scope);
        if (optional) return new Estimate(from.Cost + 1);
        int step = target.Type.Kind is CelTypeKind.Map or CelTypeKind.Object ? 1 : 0;
        return new Estimate(from.Cost + step, Extent: scope.Below(from.Extent, parent => parent.Field(member)));
    }

    /// <summary>True if the field exists: <c>has(value.field)</c>.</summary>
    public object? IsPresent(Evaluation evaluation)
    {
        object? found = Members.At(target.Evaluate(evaluation), member, optional: true);
        return found is CelOptional given ? given.HasValue : found;
    }

    private CelType FieldOf(CelType from, Checker checker) => from.Kind switch
    {
        CelTypeKind.Dyn => CelType.Dyn,
        CelTypeKind.Map => from.Parameters[1],
        CelTypeKind.Object => from.FindField(member) ?? checker.Error(Position, $"undefined field '{member}'"),
        _ => checker.Error(Position, $"type '{from}' does not support field selection"),
    };
}

/// <summary><c>has(value.field)</c>.</summary>
internal sealed class Presence(int position, Select field) : Expression(position)
{
    protected override CelType Infer(Checker checker)
    {
        field.Check(checker);
        return CelType.Bool;
    }

    protected override object? Compute(Evaluation evaluation) => field.IsPresent(evaluation);

    protected override Estimate Guess(Estimator scope) => new(field.Target.Measure(scope).Cost);
}
