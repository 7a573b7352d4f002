using Hive.Objects;

namespace Hive.Timeline;

/// <summary>The objects of one resource in one namespace. The queens' own records have the family with an empty prefix.</summary>
public sealed class ObjectFamily
{
    internal ObjectFamily(string prefix)
    {
        Prefix = prefix;
        (QualifiedResource, Namespace) =
            RegistryKeys.TryParse(prefix + "name", out RegistryKey? key) ? (key.Value.Resource, key.Value.Namespace) : ("", "");
        string[] parts = QualifiedResource.Split('.', 2);
        (Resource, Group) = (parts[0], parts.Length > 1 ? parts[1] : "");
    }

    /// <summary>The keys of the objects without their names.</summary>
    public string Prefix { get; }

    public string QualifiedResource { get; }

    public string Group { get; }

    public string Resource { get; }

    public string Namespace { get; }

    public bool IsOfNamespaces => QualifiedResource == "namespaces";

    /// <summary>The slots of each object, oldest first. The empty name has the slot that stands for dropped ones of the family.</summary>
    internal Dictionary<string, List<Slot>> Objects { get; } = new(StringComparer.Ordinal);
}
