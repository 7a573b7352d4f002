using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Objects;

namespace Hive.Api.Http;

/// <summary>
/// The object that a request to one of Hive's own routes names. The pipeline checks and audits this
/// key, and the endpoint reads the same one.
/// </summary>
public sealed record RouteSubject(string Group, string Resource, string Namespace, string Name)
{
    internal static readonly StatusError MalformedUndo = StatusErrors.BadRequest("give the path of one object, and a revision");

    internal static readonly StatusError MalformedConnection =
        StatusErrors.BadRequest("give from=NAMESPACE/POD and to=NAMESPACE/SERVICE or to=NAMESPACE/SERVICE:PORT");

    /// <summary>A binding in a namespace also applies to the Namespace object itself.</summary>
    public AccessRequest Access => new("get", Group, Resource, "", this is { Group: "", Resource: "namespaces" } ? Name : Namespace, Name);

    /// <summary>Null also if the kind has another scope, because a right in a namespace says nothing about the cluster.</summary>
    public KindDefinition? KindIn(ResourceCatalog kinds) =>
        Find(kinds, Group, Resource) is { } kind && kind.Namespaced == (Namespace.Length > 0) ? kind : null;

    internal static Outcome<RouteSubject?> OfUndo(ApiRequest request, ResourceCatalog _) =>
        RequestTarget.Parse(Uri.UnescapeDataString(request.Query.Text("path"))) is { Name.Length: > 0, Subresource: "" } target
            ? new RouteSubject(target.Group, target.Resource, target.Namespace, target.Name)
            : MalformedUndo;

    internal static Outcome<RouteSubject?> OfWhy(ApiRequest request, ResourceCatalog kinds)
    {
        QueryParameters query = request.Query;
        var named = new RouteSubject(query.Text("group"), query.Text("resource"), query.Text("namespace"), query.Text("name"));
        if (named.Namespace.Contains('/', StringComparison.Ordinal)) return StatusErrors.BadRequest("the name of a namespace has no slash");
        if (named is { Group: "", Resource: "", Name: "" }) return new((RouteSubject?)null);
        if (named is { Resource: "" } or { Name: "" }) return StatusErrors.BadRequest("give both resource and name, or neither");
        KindDefinition? kind = Find(kinds, named.Group, named.Resource);
        bool lacksNamespace = kind is { Namespaced: true } && named.Namespace.Length == 0;
        if (lacksNamespace) return StatusErrors.BadRequest($"give the namespace of the {kind!.Singular}");
        return kind is { Namespaced: false } ? named with { Namespace = "" } : named;
    }

    internal static Outcome<RouteSubject?> OfConnection(ApiRequest request, ResourceCatalog _) =>
        request.Query.Text("from").Split('/') is [{ Length: > 0 } space, { Length: > 0 } pod]
            ? new RouteSubject("", "pods", space, pod)
            : MalformedConnection;

    internal static Outcome<RouteSubject?> OfPlacement(ApiRequest request, ResourceCatalog _) =>
        request.Path.Split('/') is [_, _, { Length: > 0 } space, var pod]
            ? new RouteSubject("", "pods", space, pod)
            : StatusErrors.PageNotFound;

    private static KindDefinition? Find(ResourceCatalog kinds, string group, string resource) =>
        kinds.Stored.FirstOrDefault(kind => kind.Group == group && kind.Plural == resource);
}
