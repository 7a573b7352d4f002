using Hive.Cel;
using Hive.Cel.Functions;

namespace Hive.Objects;

/// <summary>The types and the function that only the expressions of mutations have.</summary>
internal static class MutationTypes
{
    /// <summary>The whole object. The types of its parts are named by their path, as in <c>Object.spec</c>.</summary>
    public static readonly CelType Root = CelType.OpenObject("Object");

    public static readonly CelType Operation = CelType.Object("JSONPatch", new SortedDictionary<string, CelType>(StringComparer.Ordinal)
    {
        ["op"] = CelType.String,
        ["from"] = CelType.String,
        ["path"] = CelType.String,
        ["value"] = CelType.Dyn,
    });

    public static readonly CelType Operations = CelType.ListOf(Operation);

    private static readonly Overload EscapeKey =
        Overload.Of("jsonpatch.escapeKey(string): string", arguments => Escape((string)arguments[0]!));

    public static CelEnvironment AddTo(CelEnvironment environment) => environment.WithMessages(Find, EscapeKey);

    private static CelType? Find(string name)
    {
        if (name == Operation.Name) return Operation;
        return name.Split('.')[0] == Root.Name ? CelType.OpenObject(name) : null;
    }

    private static string Escape(string key) =>
        key.Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal);
}
