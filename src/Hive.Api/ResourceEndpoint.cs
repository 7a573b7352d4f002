using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Subresources;
using Hive.Api.Subresources.Proxy;
using Hive.Api.Verbs;
using Hive.Api.Watch;
using Hive.Objects;

namespace Hive.Api;

/// <summary>
/// Handles all resource paths under /api and /apis. Finds the kind, the sub-resource and the verb.
/// </summary>
public sealed class ResourceEndpoint(
    ServedResources served, StoreClient store,
    ReadVerbs reads, CreateVerb create, UpdateVerb update, PatchVerb patch, DeleteVerb delete,
    DeleteCollectionVerb deleteCollection, WatchVerb watch,
    PodSubresources pods, ScaleSubresource scale, TokenSubresource tokens, PodLog log, PodStreams streams, ProxySubresource proxy,
    Reviews reviews, NamespaceFinalize finalize, ResourceMetrics metrics) : IEndpoint
{
    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Target is not { Resource.Length: > 0, Version.Length: > 0 } target) return false;
        StatusError? error = await RouteAsync(request, target);
        if (error is not null) await request.RefuseAsync(error);
        return true;
    }

    private async ValueTask<StatusError?> RouteAsync(ApiRequest request, RequestTarget target)
    {
        if (target.Resource.Length == 0) return StatusErrors.NoSuchResource;
        // Such a request was authorized as a watch.
        if (target is { Watch: true, Subresource.Length: > 0 }) return StatusErrors.NoSuchResource;
        if (target is { Group: "", Version: "v1", Resource: "bindings" } && request.IsMethod("POST") && target.Name.Length == 0)
        {
            return await pods.BindAsync(new ResourceCall(request, KindOf<Pod>.Definition, target.Namespace, "", "binding"));
        }
        if (!served.Current.TryFind(target.Group, target.Version, target.Resource, out KindDefinition? kind))
        {
            // The resource may just have been defined through another queen.
            if (!(await store.FreshAsync(request.Cancellation)).TryGet(out _, out StatusError? unreadable)) return unreadable;
            ResourceCatalog catalog = served.Current;
            if (!catalog.TryFind(target.Group, target.Version, target.Resource, out kind))
            {
                return catalog.Versions(target.Group).Count > 0 ? StatusErrors.NoSuchResource : StatusErrors.PageNotFound;
            }
        }
        if (kind.DeprecationWarning is { } warning) request.Warn(warning);
        if (kind.Namespaced && target.Namespace.Length == 0 && target.Name.Length > 0) return StatusErrors.NoSuchResource;
        if (!kind.Namespaced && target.Namespace.Length > 0) return StatusErrors.NoSuchResource;
        var call = new ResourceCall(request, kind, target.Namespace, target.Name, target.Subresource);
        if (!kind.Stored && kind.Verbs.Contains("list"))
        {
            return target.Subresource.Length == 0 ? await metrics.RunAsync(call) : StatusErrors.NoSuchResource;
        }
        if (!kind.Stored)
        {
            return request.IsMethod("POST") && target.Name.Length == 0 ? await reviews.RunAsync(call) : StatusErrors.MethodNotAllowed;
        }
        if (target.Subresource.Length > 0) return await SubresourceAsync(call, target);
        string method = request.Http.Request.Method.ToUpperInvariant();
        if (method == "HEAD") method = "GET";
        bool watching = target.Watch || request.Query.Flag("watch");
        return (method, target.Name.Length > 0) switch
        {
            ("GET", _) when target.Watch || (watching && target.Name.Length == 0) => await watch.RunAsync(call),
            ("GET", true) => await reads.GetAsync(call),
            ("GET", false) => await reads.ListAsync(call),
            ("POST", false) when !kind.Namespaced || target.Namespace.Length > 0 => await create.RunAsync(call),
            ("PUT", true) => await update.RunAsync(call),
            ("PATCH", true) => await patch.RunAsync(call),
            ("DELETE", true) => await delete.RunAsync(call),
            ("DELETE", false) when kind.Verbs.Contains("deletecollection") && (!kind.Namespaced || target.Namespace.Length > 0) =>
                await deleteCollection.RunAsync(call),
            _ => StatusErrors.MethodNotAllowed,
        };
    }

    private async ValueTask<StatusError?> SubresourceAsync(ResourceCall call, RequestTarget target)
    {
        string method = call.Request.Http.Request.Method.ToUpperInvariant();
        if (target.Subresource == "proxy" && call.Kind.Kind is "Pod" or "Service") return await proxy.RunAsync(call);
        if (call.Kind.FindSubResource(target.Subresource) is null || target.Rest.Length > 0) return StatusErrors.NoSuchResource;
        return (call.Kind.Kind, target.Subresource, method) switch
        {
            (_, "status", "GET") => await reads.GetAsync(call),
            (_, "status", "PUT") => await update.RunAsync(call),
            (_, "status", "PATCH") => await patch.RunAsync(call),
            ("CertificateSigningRequest", "approval", "GET") => await reads.GetAsync(call),
            ("CertificateSigningRequest", "approval", "PUT") => await update.RunAsync(call),
            ("CertificateSigningRequest", "approval", "PATCH") => await patch.RunAsync(call),
            (_, "scale", _) => await scale.RunAsync(call),
            ("Namespace", "finalize", "PUT") => await finalize.RunAsync(call),
            ("Pod", "log", "GET") => await log.RunAsync(call),
            ("Pod", "exec" or "attach" or "portforward", "GET" or "POST") => await streams.RunAsync(call),
            ("Pod", "binding", "POST") => await pods.BindAsync(call),
            ("Pod", "eviction", "POST") => await pods.EvictAsync(call),
            ("ServiceAccount", "token", "POST") => await tokens.RunAsync(call),
            ("Pod", "ephemeralcontainers" or "resize", "GET") => await reads.GetAsync(call),
            ("Pod", "ephemeralcontainers" or "resize", "PUT") => await update.RunAsync(call),
            ("Pod", "ephemeralcontainers" or "resize", "PATCH") => await patch.RunAsync(call),
            _ => StatusErrors.MethodNotAllowed,
        };
    }
}
