namespace Hive.Diagnoses;

/// <summary>The objects of one state of a cluster, and the rights of one caller.</summary>
public interface IObjectSource
{
    /// <summary>The annotation of an object that exists, and whose content the queen cannot decode or decrypt.</summary>
    const string Undecodable = "hive.io/undecodable";

    ResourceCatalog Kinds { get; }

    /// <summary>Does not check rights.</summary>
    ClusterSettings Settings { get; }

    /// <summary>Does not check rights.</summary>
    HiveObject? Find(KindDefinition kind, string space, string name);

    /// <summary>The objects of a namespace whose names begin with a prefix. Does not check rights.</summary>
    /// <param name="space">Empty for a kind without namespaces.</param>
    IEnumerable<HiveObject> Scan(KindDefinition kind, string space, string prefix);

    /// <summary>True if the caller may get this object or, for an empty name, may list the kind.</summary>
    /// <param name="space">Empty for all namespaces.</param>
    bool MayRead(KindDefinition kind, string space, string name, string subresource = "");
}
