using Hive.Api.Authorization.Rbac;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Objects;

namespace Hive.Api.Tests.Hosting;

/// <summary>
/// What the table of routes promises a user with one default role. The server is tested against this,
/// and the manual is written from it.
/// </summary>
/// <param name="space">Where the role is bound. Empty for the whole cluster.</param>
internal sealed class RoleHolder(string role, string space)
{
    private static readonly Caller User = new("holder", [Caller.Authenticated]);

    private readonly AccessPolicy _policy = PolicyOf(role, space);

    public static IEnumerable<string> Roles => DefaultRoles.Roles.Select(one => one.Metadata.Name);

    /// <summary>A path that the row matches.</summary>
    public static string PathOf(Route route) =>
        route.Path.Replace("/**", "", StringComparison.Ordinal).Replace("*", "nothing", StringComparison.Ordinal);

    public bool MayUse(Route route, string method) => route.Rule switch
    {
        RouteRule.Anybody or RouteRule.Authenticated => true,
        RouteRule.Superusers or RouteRule.JoinToken or RouteRule.QueenToken => false,
        RouteRule.Writers when _policy.MayWriteObjects(User) => true,
        _ => _policy.Decide(User, AccessRequest.ForPath(method.ToLowerInvariant(), PathOf(route))).Allowed,
    };

    private static AccessPolicy PolicyOf(string role, string space)
    {
        var metadata = new ObjectMeta { Name = User.Name, Namespace = space };
        var reference = new RoleRef { Kind = "ClusterRole", Name = role };
        Subject[] subjects = [new() { Kind = "User", Name = User.Name }];
        return space.Length > 0
            ? AccessPolicy.Create([], [], [new RoleBinding { Metadata = metadata, RoleRef = reference, Subjects = subjects }], [])
            : AccessPolicy.Create([], [], [], [new ClusterRoleBinding { Metadata = metadata, RoleRef = reference, Subjects = subjects }]);
    }
}
