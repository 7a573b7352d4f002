using Hive.Api.Protocol;

namespace Hive.Api.Callers;

/// <summary>An access that must be allowed or refused: a verb on a resource or on another path.</summary>
/// <param name="Path">Set only if this is not about a resource.</param>
/// <param name="FieldSelector">The selector of a list or watch, because a node may list only its
/// own pods.</param>
public sealed record AccessRequest(
    string Verb, string Group, string Resource, string Subresource, string Namespace, string Name, string Path = "",
    string FieldSelector = "")
{
    public bool IsResource => Path.Length == 0;

    public string ResourcePath => Subresource.Length == 0 ? Resource : $"{Resource}/{Subresource}";

    public bool IsRead => Verb is "get" or "list" or "watch";

    /// <summary>True for a request that can become a stream.</summary>
    public bool IsLong => Verb == "watch" || Subresource is "log" or "exec" or "attach" or "portforward" or "proxy";

    public static AccessRequest ForPath(string verb, string path) => new(verb, "", "", "", "", "", path);

    /// <summary>The error with Kubernetes' text.</summary>
    public StatusError Forbidden(string user, string why = "")
    {
        string tail = why.Length == 0 ? "" : $": {why}";
        if (!IsResource)
        {
            return new StatusError(403, "Forbidden", $"forbidden: User \"{user}\" cannot {Verb} path \"{Path}\"{tail}") { Details = new() };
        }
        string scope = Namespace.Length == 0 ? "at the cluster scope" : $"in the namespace \"{Namespace}\"";
        return StatusErrors.Forbidden(Resource, Group, Name,
            $"User \"{user}\" cannot {Verb} resource \"{ResourcePath}\" in API group \"{Group}\" {scope}{tail}");
    }
}

/// <summary>A decision with its reason.</summary>
public readonly record struct AccessVerdict(bool Allowed, string Why = "");
