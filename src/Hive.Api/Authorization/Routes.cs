using System.Collections.Immutable;

namespace Hive.Api.Authorization;

/// <summary>Who may use a route, besides administrators and queens.</summary>
public enum RouteRule : byte
{
    /// <summary>Callers whose roles name the path.</summary>
    Roles,
    Anybody,
    Authenticated,

    /// <summary>By roles, and callers on this machine without credentials.</summary>
    Tasks,
    JoinToken,
    QueenToken,

    /// <summary>By roles, and any drone for a GET.</summary>
    DronesRead,

    /// <summary>By roles, and the drone that the path names.</summary>
    OwnDrone,

    /// <summary>By roles, and for a GET the drone that the path names.</summary>
    OwnDroneReads,

    /// <summary>Only administrators and queens. Roles do not count.</summary>
    Superusers,

    /// <summary>By roles, and users who may write objects. The endpoint limits what these see and do.</summary>
    Writers,
}

/// <summary>A path of the API server outside /api and /apis.</summary>
/// <param name="Path">A segment <c>*</c> stands for one name. <c>/**</c> at the end stands for any further segments.</param>
public sealed record Route(string Path, RouteRule Rule)
{
    private readonly string[] _segments = Path.Split('/');

    public bool Matches(ReadOnlySpan<string> segments)
    {
        for (int at = 0; at < _segments.Length; at++)
        {
            if (_segments[at] == "**") return true;
            if (at == segments.Length || (_segments[at] != "*" && _segments[at] != segments[at])) return false;
        }
        return segments.Length == _segments.Length;
    }
}

/// <summary>
/// All paths outside /api and /apis. The pipeline serves no others, so an endpoint cannot be added
/// without a decision about who may use it.
/// </summary>
public static class Routes
{
    public static readonly ImmutableArray<Route> All =
    [
        new("/hive/v1/drones/*/renew", RouteRule.OwnDrone),
        new("/hive/v1/drones/*/status", RouteRule.OwnDrone),
        new("/hive/v1/drones/*/session", RouteRule.OwnDrone),
        new("/hive/v1/drones/*/policies", RouteRule.OwnDrone),
        new("/hive/v1/drones/*/certificate", RouteRule.OwnDrone),
        new("/hive/v1/drones/*/image-sources", RouteRule.OwnDrone),
        new("/hive/v1/drones/*/peer", RouteRule.OwnDrone),
        new("/hive/v1/drones/*/remove", RouteRule.OwnDroneReads),
        new("/hive/v1/settings", RouteRule.DronesRead),
        new("/hive/v1/authority", RouteRule.Anybody),
        new("/hive/v1/login", RouteRule.Anybody),
        new("/hive/v1/join", RouteRule.JoinToken),
        new("/hive/v1/join-queen", RouteRule.QueenToken),
        new("/hive/v1/nodes/*/image", RouteRule.Roles),
        new("/hive/v1/nodes/*/volumes/**", RouteRule.Roles),
        new("/hive/v1/encryption", RouteRule.Roles),
        new("/hive/v1/encryption/keys", RouteRule.Roles),
        new("/hive/v1/encryption/keys/*/use", RouteRule.Roles),
        new("/hive/v1/encryption/keys/*/forget", RouteRule.Roles),
        new("/hive/v1/encryption/rewrite", RouteRule.Roles),
        new("/hive/v1/queens", RouteRule.Roles),
        // It names the queens only to callers who may read the route above.
        new("/hive/v1/verdict", RouteRule.Authenticated),
        // A session has the rights of its caller.
        new("/hive/v1/browser-session", RouteRule.Authenticated),
        new("/hive/v1/keys", RouteRule.Roles),
        // It shows only entries of objects that the caller may read.
        new("/hive/v1/timeline", RouteRule.Authenticated),
        // It has all objects as they are stored.
        new("/hive/v1/timeline/records", RouteRule.Superusers),
        // It only converts the text that it gets.
        new("/hive/v1/manifests", RouteRule.Authenticated),
        // It only compares the objects that it gets.
        new("/hive/v1/difference", RouteRule.Authenticated),
        // They read each object with the caller's own permissions.
        new("/hive/v1/undo", RouteRule.Authenticated),
        new("/hive/v1/why", RouteRule.Authenticated),
        new("/hive/v1/why/connection", RouteRule.Authenticated),
        new("/submit_task", RouteRule.Tasks),
        // It only explains that a queen takes no tasks.
        new("/do_task", RouteRule.Anybody),
        // The dashboard's files contain no data of the cluster. The dashboard reads the data with the user's own permissions.
        new("/ui/**", RouteRule.Anybody),
        new("/branches", RouteRule.Writers),
        new("/branches/*", RouteRule.Writers),
        new("/why/*/*", RouteRule.Roles),
        new("/", RouteRule.Roles),
        new("/healthz/**", RouteRule.Roles),
        new("/livez/**", RouteRule.Roles),
        new("/readyz/**", RouteRule.Roles),
        new("/version/**", RouteRule.Roles),
        new("/metrics", RouteRule.Roles),
        new("/openapi/**", RouteRule.Roles),
        new("/.well-known/openid-configuration", RouteRule.Roles),
        new("/openid/v1/jwks", RouteRule.Roles),
    ];

    /// <summary>Null if the path is not served.</summary>
    public static Route? Find(string path)
    {
        string[] segments = path.Split('/');
        foreach (Route route in All)
        {
            if (route.Matches(segments)) return route;
        }
        return null;
    }
}
