using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>
/// A view that records which resources are read. It has no admission rules, so that only the
/// controller's own reads are recorded.
/// </summary>
internal sealed class RecordingView(IView view) : IView
{
    public SortedSet<string> Read { get; } = new(StringComparer.Ordinal);

    public Revision At => view.At;
    public Term Term => view.Term;
    public ClusterSettings Settings => view.Settings;
    public Tenure Tenure => view.Tenure;
    public AdmissionChain Admission { get; } = new([], []);
    public ApiAnswer? Answer(string path) => view.Answer(path);

    public Stored? Find(ObjectKey key)
    {
        Read.Add(key.Resource);
        return view.Find(key);
    }

    public Stored? FindUid(string uid) => view.FindUid(uid) is { } found ? Find(found.Key) : null;
    public IEnumerable<Stored> OwnedBy(string uid) => Recorded(view.OwnedBy(uid));
    public IEnumerable<Stored> InNamespace(string ns) => Recorded(view.InNamespace(ns));

    public IEnumerable<Stored<Pod>> PodsOn(string node)
    {
        Read.Add(Resources.Pods);
        return view.PodsOn(node);
    }

    public IEnumerable<Stored<T>> All<T>(string? ns = null) where T : class
    {
        Read.Add(Resources.Of<T>());
        return view.All<T>(ns);
    }

    public IEnumerable<Stored<T>> Matching<T>(string ns, Selector selector) where T : class
    {
        Read.Add(Resources.Of<T>());
        return view.Matching<T>(ns, selector);
    }

    public IEnumerable<Stored<T>> Orphans<T>(string ns, Selector selector) where T : class
    {
        Read.Add(Resources.Of<T>());
        return view.Orphans<T>(ns, selector);
    }

    public IEnumerable<Stored> AllOf(string resource, string? ns = null)
    {
        Read.Add(resource);
        return view.AllOf(resource, ns);
    }

    /// <summary>For queries without a resource: records the resources of the results.</summary>
    private IEnumerable<Stored> Recorded(IEnumerable<Stored> found)
    {
        foreach (var stored in found)
        {
            Read.Add(stored.Key.Resource);
            yield return stored;
        }
    }
}
