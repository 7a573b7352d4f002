namespace Hive.Diagnoses;

/// <summary>The objects of a cluster, with an earlier version of one of them.</summary>
internal sealed class RestoredObjects(IObjectSource present, KindDefinition restoredKind, HiveObject restored) : IObjectSource
{
    public ResourceCatalog Kinds => present.Kinds;

    public ClusterSettings Settings => present.Settings;

    public HiveObject? Find(KindDefinition kind, string space, string name) =>
        IsBeside(kind, space) && name == restored.Name ? restored : present.Find(kind, space, name);

    public IEnumerable<HiveObject> Scan(KindDefinition kind, string space, string prefix)
    {
        IEnumerable<HiveObject> all = present.Scan(kind, space, prefix);
        bool isAmong = IsBeside(kind, space) && restored.Name.StartsWith(prefix, StringComparison.Ordinal);
        return isAmong ? all.Where(one => one.Name != restored.Name).Append(restored) : all;
    }

    public bool MayRead(KindDefinition kind, string space, string name, string subresource = "") =>
        present.MayRead(kind, space, name, subresource);

    private bool IsBeside(KindDefinition kind, string space) => kind == restoredKind && space == restored.Namespace;
}
