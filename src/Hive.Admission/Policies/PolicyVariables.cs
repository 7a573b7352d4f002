using Hive.Cel;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// The variables of a policy. Each is computed when it is first used, and can use the variables
/// before it.
/// </summary>
internal sealed class PolicyVariables(IReadOnlyList<NamedProgram> variables, (string, object?)[] known, CelBudget budget) : CelMap
{
    private readonly SortedDictionary<string, object?> _values = new(StringComparer.Ordinal);

    public override int Count => variables.Count;

    public override IEnumerable<object?> Keys => variables.Select(variable => variable.Name);

    public override bool IsMap => false;

    public override bool TryGet(object? key, out object? value)
    {
        value = null;
        if (key is not string name || variables.FirstOrDefault(variable => variable.Name == name) is not { } variable) return false;
        if (!_values.TryGetValue(name, out value))
        {
            value = variable.Program?.Evaluate(new CelVariables([.. known, ("variables", this)]), budget)
                ?? (variable.Program is null ? new CelError("the expression cannot be read") : null);
            if (value is CelError error) value = new CelError($"composited variable \"{name}\" fails to evaluate: {error.Message}");
            _values[name] = value;
        }
        return true;
    }
}
