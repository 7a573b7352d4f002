using Hive.Api.Callers;
using Hive.Api.Protocol;

namespace Hive.Api.Http;

/// <summary>Derives the access that a request needs from its method and path.</summary>
internal static class RequestedAccess
{
    /// <summary>Describes the request for authorization.</summary>
    public static AccessRequest Describe(ApiRequest request)
    {
        string method = request.Http.Request.Method;
        RequestTarget? target = request.Target;
        if (target is null || target.Resource.Length == 0) return AccessRequest.ForPath(method.ToLowerInvariant(), request.Path);
        string fields = request.Query.Text("fieldSelector");
        bool watch = target.Watch || request.Query.Flag("watch");
        string verb = method.ToUpperInvariant() switch
        {
            // Clients open a WebSocket with GET. But executing commands requires more than read permission.
            "GET" when target is { Group: "", Resource: "pods", Subresource: "exec" or "attach" or "portforward" } => "create",
            "GET" or "HEAD" when target.Name.Length > 0 && !target.Watch => "get",
            "GET" or "HEAD" => watch ? "watch" : "list",
            "POST" => "create",
            "PUT" => "update",
            "PATCH" => "patch",
            "DELETE" => target.Name.Length > 0 ? "delete" : "deletecollection",
            _ => method.ToLowerInvariant(),
        };
        // A selector stands for a name only in a list or watch. A POST ignores it, and takes the name from its body.
        bool selects = target is { Name: "", Watch: false } && verb is "list" or "watch";
        string name = selects ? Objects.FieldQuery.RequiredValue(fields, "metadata.name") ?? "" : target.Name;
        // A binding in a namespace also applies to the Namespace object itself.
        string space = target is { Group: "", Resource: "namespaces" } ? target.Name : target.Namespace;
        return new AccessRequest(verb, target.Group, target.Resource, target.Subresource, space, name, FieldSelector: fields);
    }
}
