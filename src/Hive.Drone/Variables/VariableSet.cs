using System.Collections.Immutable;
using Hive.Drone.Pods;

namespace Hive.Drone.Variables;

/// <summary>
/// The variables of one container. Together with its arguments, their size is limited by
/// <see cref="DroneLimits.ProgramTextLength"/>. A later value replaces an earlier one.
/// </summary>
public sealed class VariableSet
{
    /// <summary>Characters added for each variable: "=" and the terminating NUL.</summary>
    private const int Separators = 2;
    private readonly SortedDictionary<string, string> _values = new(StringComparer.Ordinal);
    private int _left = DroneLimits.ProgramTextLength;

    public static string TooLarge { get; } =
        $"the container's variables and arguments are longer than {DroneLimits.ProgramTextLength} characters together; do variables refer to each other?";

    public IReadOnlyDictionary<string, string> Values => _values;

    public ImmutableArray<KeyValuePair<string, string>> ToArray() => [.. _values];

    /// <summary>Sets a variable. False if the size limit is exceeded.</summary>
    public bool TrySet(string name, string value)
    {
        int room = _left + (_values.TryGetValue(name, out string? before) ? Cost(name, before) : 0);
        // Compare first and add later, because both numbers may be large.
        if (value.Length > room || Cost(name, value) > room) return false;
        _values[name] = value;
        _left = room - Cost(name, value);
        return true;
    }

    /// <summary>Expands a text with the current variables. False if the result is too large.</summary>
    public bool TryExpand(string text, out string result) => Expansion.TryExpand(text, _values, _left, out result);

    /// <summary>Expands arguments, which count against the same limit. Null if they are too large.</summary>
    public ImmutableArray<string>? Expand(IReadOnlyList<string> arguments)
    {
        var texts = ImmutableArray.CreateBuilder<string>(arguments.Count);
        foreach (string argument in arguments)
        {
            if (!TryExpand(argument, out string text)) return null;
            _left -= text.Length + 1;
            texts.Add(text);
        }
        return _left < 0 ? null : texts.ToImmutable();
    }

    private static int Cost(string name, string value) => name.Length + value.Length + Separators;
}
