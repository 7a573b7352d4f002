using Hive.Api.Authorization.Rbac;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Storage;

namespace Hive.Api.Authorization;

/// <summary>
/// Decides what callers may do. Administrators and queens may do everything. For others, the
/// cluster's roles decide (RBAC). A drone may also access what its node and its pods need
/// (<see cref="NodeRestriction"/>). Some of Hive's own paths have rules of their own (<see cref="Routes"/>).
/// </summary>
public sealed class Authorizer(NodeRestriction nodes, Published<AccessPolicy> policy, bool anonymousTasksFromLoopback)
{
    private static readonly AccessRequest Everything = new("*", "*", "*", "", "", "");

    /// <summary>Completes at the next change of a role or a binding.</summary>
    public Task RolesChanged => policy.Changed;

    /// <param name="loopback">True if the caller is on this machine.</param>
    public AccessVerdict Decide(Caller user, AccessRequest request, bool loopback = false)
    {
        if (user.IsSuperuser) return new(true, "superuser");
        if (!request.IsResource && DecideOwnPath(user, request, loopback) is { } own) return own;
        AccessVerdict byRoles = policy.Current.Decide(user, request);
        return byRoles.Allowed || user.NodeName.Length == 0 || !request.IsResource ? byRoles : nodes.Decide(user.NodeName, request);
    }

    /// <summary>True if a role names the path, or the caller is a superuser. False if only the route's own rule admits them.</summary>
    public bool IsGrantedByRole(Caller user, AccessRequest request) => user.IsSuperuser || policy.Current.Decide(user, request).Allowed;

    /// <summary>True if the caller may do everything with all objects of the cluster.</summary>
    public bool IsAdministrator(Caller user) => IsGrantedByRole(user, Everything);

    /// <summary>Null if the roles decide.</summary>
    private AccessVerdict? DecideOwnPath(Caller user, AccessRequest request, bool loopback) => Routes.Find(request.Path)?.Rule switch
    {
        RouteRule.Anybody => new(true, "open to all"),
        RouteRule.Authenticated when user.IsAuthenticated => new(true, "changes nothing"),
        RouteRule.Tasks when !user.IsAuthenticated && loopback && anonymousTasksFromLoopback => new(true, "same machine"),
        RouteRule.Superusers => new(false, "only queens and administrators may use this path"),
        RouteRule.JoinToken => new(user.IsIn(Caller.Bootstrappers), "a join token is needed: `hive token create` on a queen prints one"),
        RouteRule.QueenToken =>
            new(user.IsIn(Caller.QueenBootstrappers), "a join token for queens is needed: `hive token create --queen` prints one"),
        RouteRule.DronesRead when user.NodeName.Length > 0 && request.IsRead => new(true, "drone"),
        RouteRule.OwnDrone when user.NodeName.Length > 0 => new(IsOwn(user, request)),
        RouteRule.OwnDroneReads when user.NodeName.Length > 0 => new(IsOwn(user, request) && request.IsRead),
        RouteRule.Writers when user.NodeName.Length == 0 && policy.Current.MayWriteObjects(user) => new(true, "may write objects"),
        _ => null,
    };

    private static bool IsOwn(Caller drone, AccessRequest request) =>
        request.Path.StartsWith($"/hive/v1/drones/{drone.NodeName}/", StringComparison.Ordinal);
}
