using System.Buffers.Text;
using System.Collections.Immutable;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Documents;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Objects.Contracts;
using Microsoft.Extensions.Primitives;

namespace Hive.Api.Authentication;

/// <summary>
/// Handles impersonation headers (<c>kubectl --as</c>), with which a request is executed as another
/// user. The caller needs the permission <c>impersonate</c> for each requested user, group, UID and
/// extra value, or the rights of <see cref="ConstrainedImpersonation"/>.
/// </summary>
public sealed class Impersonation(Authorizer authorizer)
{
    private const string UserHeader = "Impersonate-User";
    private const string GroupHeader = "Impersonate-Group";
    private const string UidHeader = "Impersonate-Uid";
    private const string ExtraPrefix = "Impersonate-Extra-";
    private const string AuthenticationGroup = "authentication.k8s.io";

    /// <summary>Returns the user whose permissions apply: the caller or the impersonated user.</summary>
    public Outcome<Caller> Apply(ApiRequest request, Caller user)
    {
        IDictionary<string, StringValues> headers = request.Http.Request.Headers;
        if (headers.TryGetValue(Delegation.Header, out StringValues delegation)) return Delegate(request, user, delegation.ToString());
        if (!headers.Keys.Any(name => name.StartsWith("Impersonate-", StringComparison.OrdinalIgnoreCase))) return user;
        string name = headers.TryGetValue(UserHeader, out StringValues given) ? given.ToString() : "";
        if (name.Length == 0)
        {
            return StatusErrors.BadRequest($"groups, uid and extra can only be impersonated together with a user: set {UserHeader}");
        }
        ImmutableArray<string> groups = headers.TryGetValue(GroupHeader, out StringValues list) ? [.. list.OfType<string>()] : [];
        string uid = headers.TryGetValue(UidHeader, out StringValues one) ? one.ToString() : "";
        ImmutableArray<(string Key, string Value)> extra =
        [
            .. headers.Where(header => header.Key.StartsWith(ExtraPrefix, StringComparison.OrdinalIgnoreCase))
                .OrderBy(header => header.Key, StringComparer.OrdinalIgnoreCase)
                .SelectMany(header => header.Value.OfType<string>()
                    .Select(value => (Uri.UnescapeDataString(header.Key[ExtraPrefix.Length..].ToLowerInvariant()), value))),
        ];
        var wanted = new Caller(name, groups, uid, extra);
        return Assume(request, user, wanted);
    }

    private static Outcome<Caller> Delegate(ApiRequest request, Caller queen, string header)
    {
        if (!queen.IsIn(Caller.Queens)) return new StatusError(403, "Forbidden", $"only a queen may send {Delegation.Header}");
        if (!Base64.IsValid(header)) return StatusErrors.BadRequest($"{Delegation.Header} is not base64");
        Outcome<Delegation> read = EndpointJson.Read<Delegation>(Convert.FromBase64String(header));
        if (!read.TryGet(out Delegation? delegation, out StatusError? error)) return error;
        request.Term = new Term(delegation.Term);
        return Caller.Of(delegation.User);
    }

    private Outcome<Caller> Assume(ApiRequest request, Caller user, Caller wanted)
    {
        AccessRequest[] unlimited = [.. Questions(wanted.Name, wanted.Groups, wanted.Uid, wanted.Extra)];
        request.Assumed = unlimited;
        AccessRequest? missing = unlimited.FirstOrDefault(right => !authorizer.IsGrantedByRole(user, right));
        if (missing is null) return wanted with { Groups = Complete(wanted.Name, wanted.Groups) };
        foreach (var (assumed, rights) in ConstrainedImpersonation.Modes(user, wanted, unlimited, RequestedAccess.Describe(request)))
        {
            // Only roles count, because the rules of Hive's own paths do not look at the verb.
            AccessRequest? lacked = rights.FirstOrDefault(right => !authorizer.IsGrantedByRole(user, right));
            if (lacked is null)
            {
                request.Assumed = rights;
                return assumed with { Groups = Complete(assumed.Name, assumed.Groups) };
            }
            // A caller that may assume the name is told what this mode still needs.
            if (lacked != rights[0]) missing = lacked;
        }
        AccessVerdict verdict = authorizer.Decide(user, missing);
        return missing.Forbidden(user.Name, verdict.Allowed ? "" : verdict.Why);
    }

    private static IEnumerable<AccessRequest> Questions(
        string name, ImmutableArray<string> groups, string uid, ImmutableArray<(string Key, string Value)> extra)
    {
        yield return ServiceAccountName.TryParse(name, out ServiceAccountName? account)
            ? new AccessRequest("impersonate", "", "serviceaccounts", "", account.Namespace, account.Name)
            : new AccessRequest("impersonate", "", "users", "", "", name);
        foreach (string group in groups) yield return new AccessRequest("impersonate", "", "groups", "", "", group);
        if (uid.Length > 0) yield return new AccessRequest("impersonate", AuthenticationGroup, "uids", "", "", uid);
        foreach ((string key, string value) in extra)
        {
            yield return new AccessRequest("impersonate", AuthenticationGroup, "userextras", key, "", value);
        }
    }

    /// <summary>Adds the groups that authentication derives from a user name.</summary>
    private static ImmutableArray<string> Complete(string name, ImmutableArray<string> groups)
    {
        if (groups.IsEmpty && ServiceAccountName.TryParse(name, out ServiceAccountName? account)) return account.Groups;
        if (groups.Contains(Caller.Unauthenticated) || groups.Contains(Caller.Authenticated)) return groups;
        return groups.Add(name == Caller.Anonymous.Name ? Caller.Unauthenticated : Caller.Authenticated);
    }
}
