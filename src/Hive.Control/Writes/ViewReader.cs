using Hive.Admission;
using Hive.Objects;

namespace Hive.Control;

/// <summary>A view for admission rules. It includes the objects that the current plan has created.</summary>
internal sealed class ViewReader(IView view, IReadOnlyList<HiveObject> created) : IClusterReader
{
    public ClusterSettings Settings => view.Settings;

    public T? Find<T>(string ns, string name) where T : HiveObject => view.Find<T>(ns, name)?.Value;

    public IEnumerable<T> All<T>(string ns = "") where T : HiveObject =>
        view.All<T>(ns.Length == 0 ? null : ns).Select(stored => stored.Value)
            .Concat(created.OfType<T>().Where(item => ns.Length == 0 || item.Metadata.Namespace == ns));

    public IEnumerable<HiveObject> All(KindDefinition kind, string ns) => view.AllOf(kind.QualifiedResource, ns.Length == 0 ? null : ns)
        .Select(stored => stored.Object!)
        .Concat(created.Where(
            item => item.Kind == kind.Kind && item.ApiVersion == kind.ApiVersion && (ns.Length == 0 || item.Metadata.Namespace == ns)));
}
