using Hive.Api.Authentication;
using Hive.Api.Authorization.Rbac;
using Hive.Api.Dashboard;
using Hive.Api.Queens;
using Hive.Api.Settings;
using Hive.Api.Storage;

namespace Hive.Api.Authorization;

/// <summary>
/// Decides what callers may do. Administrators and queens may do everything. For others, the
/// cluster's roles decide (RBAC). A drone may also access what its node and its pods need
/// (<see cref="NodeRestriction"/>). Hive's own paths have their own rules.
/// </summary>
public sealed class Authorizer(NodeRestriction nodes, Published<AccessPolicy> policy, bool anonymousTasksFromLoopback)
{
    /// <param name="loopback">True if the caller is on this machine.</param>
    public AccessVerdict Decide(Caller user, AccessRequest request, bool loopback = false)
    {
        if (user.IsSuperuser) return new(true, "superuser");
        if (user.NodeName.Length > 0 && request is { IsResource: false, Verb: "get", Path: SettingsEndpoint.Path })
        {
            return new(true, "drone");
        }
        if (!request.IsResource && DecideOwnPath(user, request.Path, loopback) is { } own) return own;
        AccessVerdict byRoles = policy.Current.Decide(user, request);
        return byRoles.Allowed || user.NodeName.Length == 0 || !request.IsResource ? byRoles : nodes.Decide(user.NodeName, request);
    }

    /// <summary>Null if the path is not one of Hive's own.</summary>
    private AccessVerdict? DecideOwnPath(Caller user, string path, bool loopback)
    {
        if (path == "/submit_task") return new(user.IsAuthenticated || (loopback && anonymousTasksFromLoopback));
        // The dashboard's files contain no data of the cluster. The dashboard reads the data with the user's own permissions.
        if (DashboardEndpoint.Handles(path)) return new(true, "open to all");
        if (path == "/hive/v1/manifests" && user.IsAuthenticated) return new(true, "changes nothing");
        if (path == "/do_task") return new(true, "rejected later, with a reason");
        if (path == "/hive/v1/join")
        {
            return new(user.IsIn(Caller.Bootstrappers), "a join token is needed: `hive token create` on a queen prints one");
        }
        if (path == QueenJoinEndpoint.Path)
        {
            return new(user.IsIn(Caller.QueenBootstrappers), "a join token for queens is needed: `hive token create --queen` prints one");
        }
        if (path == "/hive/v1/authority") return new(true, "open to all");
        if (user.NodeName.Length == 0 || !path.StartsWith("/hive/v1/drones/", StringComparison.Ordinal)) return null;
        return new(path.StartsWith($"/hive/v1/drones/{user.NodeName}/", StringComparison.Ordinal));
    }
}
