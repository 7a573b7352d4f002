using Hive.Api.Protocol;
using Hive.Api.Queues;
using Hive.Objects;

namespace Hive.Api.Http;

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

/// <summary>What the audit log records besides refusals.</summary>
public enum RouteAudit : byte
{
    /// <summary>The default policy records every method but GET.</summary>
    Writes,

    /// <summary>Like <see cref="Writes"/>, but the default policy leaves out drones.</summary>
    Reports,

    /// <summary>Every policy also sees a read of the named object.</summary>
    AsRead,

    /// <summary>Every policy also sees a list of all Secrets, because the answer can contain them.</summary>
    AsSecrets,
}

/// <summary>Finds the object that a request names. Null if it names none.</summary>
public delegate Outcome<RouteSubject?> FindSubject(ApiRequest request, ResourceCatalog kinds);

/// <summary>A path of the API server outside /api and /apis.</summary>
/// <param name="Methods">Separated by blanks. GET includes HEAD.</param>
/// <param name="Path">A segment <c>*</c> stands for one name. <c>/**</c> at the end stands for any further segments.</param>
/// <param name="Content">What the route reads or writes, for the manual.</param>
/// <param name="Subject">The caller also needs the right to get this object.</param>
public sealed record Route(
    string Methods, string Path, RouteRule Rule, RouteCost Cost, RouteAudit Audit, string Content, FindSubject? Subject = null)
{
    private readonly string[] _segments = Path.Split('/'), _methods = Methods.Split(' ');

    /// <summary>True if the endpoint has its own answer to other methods.</summary>
    public bool TakesAnyMethod { get; init; }

    public bool Takes(string method) =>
        TakesAnyMethod || _methods.Contains(method == "HEAD" ? "GET" : method, StringComparer.OrdinalIgnoreCase);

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
