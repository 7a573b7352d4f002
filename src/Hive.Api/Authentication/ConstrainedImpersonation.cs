using Hive.Api.Callers;
using Hive.Platform.Certificates;

namespace Hive.Api.Authentication;

/// <summary>
/// Impersonation that is limited to some actions. The caller needs <c>impersonate:MODE</c> on the
/// identity, and <c>impersonate-on:MODE:VERB</c> on the target of the request.
/// </summary>
internal static class ConstrainedImpersonation
{
    private const string Group = "authentication.k8s.io";
    private const string NodeKey = "authentication.kubernetes.io/node-name";

    /// <summary>For each mode that fits, the identity that it gives and the rights that it needs.</summary>
    /// <param name="wanted">The identity in the headers.</param>
    /// <param name="parts">The rights that unlimited impersonation needs, one for each part of the identity.</param>
    public static IEnumerable<(Caller User, AccessRequest[] Rights)> Modes(
        Caller caller, Caller wanted, IReadOnlyList<AccessRequest> parts, AccessRequest action)
    {
        bool isOnlyName = parts.Count == 1;
        string node = CertificateNames.NodeOf(wanted.Name);
        if (node.Length > 0)
        {
            if (!isOnlyName) yield break;
            Caller drone = wanted with { Groups = [Caller.Nodes] };
            AccessRequest named = parts[0] with { Resource = "nodes", Name = node };
            if (RunsOn(caller, node)) yield return (drone, Rights("associated-node", [named with { Name = "*" }], action));
            yield return (drone, Rights("arbitrary-node", [named], action));
        }
        else if (ServiceAccountName.TryParse(wanted.Name, out _))
        {
            if (isOnlyName) yield return (wanted, Rights("serviceaccount", parts, action));
        }
        else if (!wanted.IsSuperuser && parts.All(IsWellFormed))
        {
            yield return (wanted, Rights("user-info", parts, action));
        }
    }

    private static AccessRequest[] Rights(string mode, IReadOnlyList<AccessRequest> parts, AccessRequest action) =>
    [
        .. parts.Select(part => part with { Verb = $"impersonate:{mode}", Group = Group }),
        action with { Verb = $"impersonate-on:{mode}:{action.Verb}" },
    ];

    private static bool RunsOn(Caller caller, string node) =>
        ServiceAccountName.TryParse(caller.Name, out _) && !caller.Extra.IsDefault && caller.Extra.Contains((NodeKey, node));

    /// <summary>No value is empty, and the key of an extra value has a domain.</summary>
    private static bool IsWellFormed(AccessRequest part) =>
        part.Name.Length > 0 && (part.Resource != "userextras" || part.Subresource.Split('/') is [not "", not "", ..]);
}
