using System.Collections.Immutable;
using Hive.Admission;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control;

/// <summary>
/// A consistent state of the cluster. All enumerations are sorted by key. Reading has no side
/// effects.
/// </summary>
public interface IView
{
    Revision At { get; }

    /// <summary>
    /// The term in which decisions are made. It is included in derived UIDs, which makes them
    /// unique.
    /// </summary>
    Term Term { get; }

    /// <summary>Admission rules for created objects.</summary>
    AdmissionChain Admission { get; }

    /// <summary>The API server's last answer for a path. Null if there is none.</summary>
    ApiAnswer? Answer(string path);

    /// <summary>
    /// Errors from webhooks and policies about writes of the last plans of the current key.
    /// </summary>
    ImmutableDictionary<Attempt, string> Refusals => [];

    /// <summary>How much of its quota the store uses.</summary>
    SpaceLevel Space => SpaceLevel.Plenty;

    /// <summary>A change of the settings wakes every key, so controllers need not watch them.</summary>
    ClusterSettings Settings { get; }

    /// <summary>The leadership in which decisions are made.</summary>
    Tenure Tenure { get; }

    Stored? Find(ObjectKey key);
    Stored? FindUid(string uid);
    IEnumerable<Stored> OwnedBy(string uid);
    IEnumerable<Stored<Pod>> PodsOn(string node);
    IEnumerable<Stored<T>> All<T>(string? ns = null) where T : class;
    IEnumerable<Stored<T>> Matching<T>(string ns, Selector selector) where T : class;

    /// <summary>Objects that match the selector and have no controller.</summary>
    IEnumerable<Stored<T>> Orphans<T>(string ns, Selector selector) where T : class;

    /// <summary>All objects of a resource, whatever their type.</summary>
    IEnumerable<Stored> AllOf(string resource, string? ns = null);

    /// <summary>All objects of all kinds in a namespace.</summary>
    IEnumerable<Stored> InNamespace(string ns);
}

/// <summary>Further queries that controllers use.</summary>
public static class ViewReading
{
    public static Stored<T>? Find<T>(this IView view, string ns, string name) where T : class =>
        view.Find(new ObjectKey(Resources.Of<T>(), ns, name)) as Stored<T>;

    /// <summary>
    /// Finds the resource of a kind, and whether it has a namespace. False if the kind is unknown;
    /// then a missing object proves nothing.
    /// </summary>
    public static bool TryFindResource(this IView view, string apiVersion, string kind, out string resource, out bool namespaced)
    {
        (resource, namespaced) = ("", false);
        if (KindCatalog.BuiltIn.TryFindStored(apiVersion, kind, out var known))
        {
            (resource, namespaced) = (known.QualifiedResource, known.Namespaced);
        }
        string group = apiVersion.Split('/')[0];
        foreach (var definition in resource.Length == 0 ? view.All<CustomResourceDefinition>() : [])
        {
            if (definition.Value.Spec.Group != group || definition.Value.ServedKind() != kind) continue;
            (resource, namespaced) = (definition.Key.Name, definition.Value.Spec.Scope != "Cluster");
        }
        return resource.Length > 0;
    }

    /// <summary>The kind that a definition serves. Empty until it is established.</summary>
    internal static string ServedKind(this CustomResourceDefinition definition) =>
        definition.Status.Conditions.Find(CustomResourceDefinitionConditionType.Established)?.Status == ConditionStatus.True
            ? definition.Status.AcceptedNames.Kind
            : "";

    public static Stored<T>? Find<T>(this IView view, ObjectKey key) where T : class => view.Find(key) as Stored<T>;

    public static IEnumerable<Stored<T>> OwnedBy<T>(this IView view, string uid) where T : class => view.OwnedBy(uid).OfType<Stored<T>>();
}

/// <summary>A view of the model for decisions in one term.</summary>
public sealed class View(ClusterModel model, Term term, AdmissionChain? admission = null, Func<string, ApiAnswer?>? answers = null) : IView
{
    public Revision At => model.At;

    public Term Term => term;

    public AdmissionChain Admission { get; } = admission ?? AdmissionChain.Standard(ServiceNetwork.Default);

    public ApiAnswer? Answer(string path) => answers?.Invoke(path);

    public ImmutableDictionary<Attempt, string> Refusals { get; init; } = [];

    public SpaceLevel Space { get; init; }

    public ClusterSettings Settings =>
        (Find(ObjectKey.Settings) as Stored<ClusterSettings>)?.Value ?? ClusterSettings.Unstored(Find(ObjectKey.ClusterCa) is not null);

    public Tenure Tenure { get; init; }

    public Stored? Find(ObjectKey key) => model.Find(key);

    public Stored? FindUid(string uid) => model.FindUid(uid);

    public IEnumerable<Stored> OwnedBy(string uid) => model.OwnedBy(uid);

    public IEnumerable<Stored<Pod>> PodsOn(string node) => model.PodsOn(node).Cast<Stored<Pod>>();

    public IEnumerable<Stored<T>> All<T>(string? ns = null) where T : class =>
        model.All(Resources.Of<T>(), ns).Cast<Stored<T>>();

    public IEnumerable<Stored<T>> Matching<T>(string ns, Selector selector) where T : class =>
        model.Matching(Resources.Of<T>(), ns, selector).Cast<Stored<T>>();

    public IEnumerable<Stored<T>> Orphans<T>(string ns, Selector selector) where T : class =>
        model.Orphans(Resources.Of<T>(), ns, selector).Cast<Stored<T>>();

    public IEnumerable<Stored> AllOf(string resource, string? ns = null) => model.All(resource, ns);

    public IEnumerable<Stored> InNamespace(string ns) => model.InNamespace(ns);
}
