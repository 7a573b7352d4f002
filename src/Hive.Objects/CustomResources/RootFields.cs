using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>
/// The fields that every object has: apiVersion, kind and metadata. A <see cref="CustomObject"/>
/// keeps them outside of its content, but the root of its schema describes them too.
/// </summary>
internal static class RootFields
{
    public static readonly string[] Names = ["apiVersion", "kind", "metadata"];

    /// <summary>The whole object as its schema sees it. Of the metadata, a schema can describe only the two names.</summary>
    /// <param name="old">Names that are the same in this object are left out. A name cannot change, so
    /// a check that was added later would otherwise block every update.</param>
    public static JsonObject Document(CustomKind kind, CustomObject item, CustomObject? old = null)
    {
        var metadata = new JsonObject();
        (string name, string prefix) = (item.Metadata.Name, item.Metadata.GenerateName);
        if (name.Length > 0 && name != old?.Metadata.Name) metadata["name"] = name;
        if (prefix.Length > 0 && prefix != old?.Metadata.GenerateName) metadata["generateName"] = prefix;
        var document = (JsonObject)item.Content.DeepClone();
        (document["apiVersion"], document["kind"], document["metadata"]) = (kind.ApiVersion, kind.Kind, metadata);
        return document;
    }

    /// <summary>A schema may restrict these fields, but cannot give them a default or another type.</summary>
    public static void ValidateSchema(StructuralSchema root, string path, FieldErrors errors)
    {
        foreach (string name in Names)
        {
            if (root.Properties.GetValueOrDefault(name) is not { } field) continue;
            string at = $"{path}.properties[{name}]", refusal = $"must not be set in top-level {name}";
            if (name != "metadata" && field.Type != "string") errors.Invalid($"{at}.type", field.Type, "must be string");
            if (field.Default is not null) errors.Forbidden($"{at}.default", refusal);
            foreach ((string part, StructuralSchema below) in field.Properties)
            {
                if (below.Default is not null) errors.Forbidden($"{at}.properties[{part}].default", refusal);
            }
        }
    }
}
