using Hive.Objects;

namespace Hive.Drone.Volumes;

/// <summary>A ConfigMap or Secret that a volume shows.</summary>
/// <param name="Resource"><c>configmaps</c> or <c>secrets</c>.</param>
public readonly record struct SourceName(string Resource, string Namespace, string Name)
{
    public static IEnumerable<SourceName> Of(string space, Volume volume)
    {
        (SortedSet<string> maps, SortedSet<string> secrets) = FileSet.References(volume);
        return maps.Select(name => new SourceName("configmaps", space, name))
            .Concat(secrets.Select(name => new SourceName("secrets", space, name)));
    }
}
