using System.Text.RegularExpressions;
using Hive.Cel;

namespace Hive.Objects;

/// <summary>The rules that classes, claims and slices of devices share.</summary>
internal static partial class DeviceRules
{
    /// <summary>The maximum length of most lists in these kinds.</summary>
    internal const int MaxItems = 32;

    private const int TextBytes = 10 * 1024;

    private static readonly Lazy<CelEnvironment> Environment = new(() => KubernetesFunctions.Environment.With(
        KeyValuePair.Create("device", CelType.Object("kubernetes.DRADevice", new SortedDictionary<string, CelType>(StringComparer.Ordinal)
        {
            ["driver"] = CelType.String,
            ["attributes"] = CelType.MapOf(CelType.String, CelType.MapOf(CelType.String, CelType.Dyn)),
            ["capacity"] = CelType.MapOf(CelType.String, CelType.MapOf(CelType.String, CelType.Opaque("kubernetes.Quantity"))),
        }))));

    internal static void Selectors(IReadOnlyList<DeviceSelector> selectors, string path, FieldErrors errors)
    {
        errors.AtMost(path, selectors.Count, MaxItems);
        foreach (var (selector, at) in selectors.At(path).Take(MaxItems))
        {
            if (selector.Cel?.Expression is not { Length: > 0 } text) continue;
            if (text.Length > TextBytes) errors.TooLong($"{at}.cel.expression", TextBytes);
            // Objections do not count, because selectors may use more of CEL than policies may.
            else if (Environment.Value.Compile(text, CelType.Bool, out var error) is null)
            {
                errors.Invalid($"{at}.cel.expression", text, $"compilation failed: {error}");
            }
        }
    }

    /// <param name="path">The path of the object with the field <c>opaque</c>.</param>
    internal static void Configuration(OpaqueDeviceConfiguration? opaque, string path, FieldErrors errors)
    {
        errors.Optional($"{path}.opaque.driver", opaque?.Driver, StorageSourceValidation.DriverName);
        DriverData(opaque?.Parameters, $"{path}.opaque.parameters", errors);
    }

    internal static void DriverData(RawJson? data, string field, FieldErrors errors)
    {
        if (data is not { IsEmpty: false } json) return;
        if (json.Utf8.Length > TextBytes) errors.TooLong(field, TextBytes);
        else if (!json.ToString().TrimStart().StartsWith('{')) errors.Invalid(field, "<value omitted>", "must be a valid JSON object");
    }

    internal static string? PoolName(string name) => name.Length > Names.SubdomainLength
        ? $"must be no more than {Names.SubdomainLength} characters"
        : name.Split('/').Select(Names.Subdomain).FirstOrDefault(problem => problem is not null);

    /// <summary>Checks the name of an attribute or capacity: an identifier, with an optional domain before it.</summary>
    internal static string? AttributeName(string name) => name.Split('/', 2) is [var domain, var rest]
        ? StorageSourceValidation.DriverName(domain) ?? IdentifierProblem(rest)
        : IdentifierProblem(name);

    private static string? IdentifierProblem(string text) =>
        Identifier().IsMatch(text) ? null : "must be a C identifier of at most 32 characters";

    [GeneratedRegex(@"^[A-Za-z_][A-Za-z0-9_]{0,31}\z")]
    private static partial Regex Identifier();
}
