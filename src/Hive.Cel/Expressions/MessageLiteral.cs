using Hive.Cel.Costs;

namespace Hive.Cel.Expressions;

/// <summary><c>Name{field: value}</c>. The environment decides which names are types.</summary>
/// <param name="fields">Each key is a literal with the name of a field.</param>
internal sealed class MessageLiteral(int position, string name, List<(bool Optional, Expression Key, Expression Value)> fields)
    : Expression(position)
{
    private readonly MapLiteral _content = new(position, fields);

    protected override CelType Infer(Checker checker)
    {
        if (checker.Messages?.Invoke(name) is not { } type) return checker.Error(Position, Checker.Undeclared(name));
        foreach (var (optional, key, value) in fields)
        {
            string field = (string)key.Constant()!;
            CelType wanted = type.FindField(field) ?? checker.Error(key.Position, $"undefined field '{field}'");
            checker.Expect(value, optional ? CelType.OptionalOf(wanted) : wanted);
        }
        return type;
    }

    protected override Estimate Guess(Estimator scope) => new(40 + fields.Sum(field => field.Value.Measure(scope).Cost));

    protected override object? Compute(Evaluation evaluation)
    {
        object? content = _content.Evaluate(evaluation);
        return content is CelMap map ? new CelMessage(Type, map) : content;
    }
}
