using System.Text.Json.Serialization.Metadata;

namespace Hive.Tests.Compatibility;

/// <summary>Lists the settings of a JSON file with their types, as its reader knows them.</summary>
internal static class SettingLines
{
    public static IEnumerable<string> Of(JsonTypeInfo type, string path = "") => type.Kind switch
    {
        JsonTypeInfoKind.Object => type.Properties.Where(property => property.Set is not null || property.AssociatedParameter is not null)
            .SelectMany(property => Of(property, $"{path}.{property.Name}")),
        JsonTypeInfoKind.Enumerable => Of(type.Options.GetTypeInfo(type.ElementType!), path + "[]"),
        JsonTypeInfoKind.Dictionary => Of(type.Options.GetTypeInfo(type.ElementType!), path + ".*"),
        _ => [$"{path}: {(Nullable.GetUnderlyingType(type.Type) ?? type.Type).Name}"],
    };

    private static IEnumerable<string> Of(JsonPropertyInfo property, string path) =>
        Of(property.Options.GetTypeInfo(property.PropertyType), path).Concat(property.IsRequired ? [] : [$"{path} may be left out"]);
}
