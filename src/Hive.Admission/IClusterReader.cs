using Hive.Objects;

namespace Hive.Admission;

/// <summary>Read access to the cluster at one revision, for admission rules.</summary>
public interface IClusterReader
{
    ClusterSettings Settings { get; }

    /// <summary>Null if there is no such object. The namespace is empty for cluster-wide kinds.</summary>
    T? Find<T>(string ns, string name) where T : HiveObject;

    /// <summary>All objects of a kind, or those of one namespace, in a fixed order.</summary>
    IEnumerable<T> All<T>(string ns = "") where T : HiveObject;

    /// <inheritdoc cref="All{T}(string)"/>
    IEnumerable<HiveObject> All(KindDefinition kind, string ns);
}
