using System.Text;
using Hive.Network.Feed;
using Hive.Network.Ingresses.Guards;
using Hive.Objects;
using Microsoft.AspNetCore.Http;

namespace Hive.Network.Ingresses;

/// <summary>Checks source ranges, passwords and external authentication, in this order, as nginx does.</summary>
internal sealed class RouteGuard(Func<SecretName, PasswordSecret?> passwords, PodClient pods, bool isLocal) : IDisposable
{
    private static readonly OwnAnswer Forbidden = new(403, "the caller's address is not permitted");
    private readonly PasswordChecker _checker = new();
    private readonly ExternalAuthClient _external = new(pods, isLocal);

    public static bool AdmitsAddress(IngressOptions options, IngressRequest request) =>
        !IngressRequest.IsIn(options.Denied, request.Caller)
        && (options.Allowed.IsEmpty || IngressRequest.IsIn(options.Allowed, request.Caller));

    /// <summary>Null if the caller is admitted.</summary>
    public async Task<OwnAnswer?> CheckAsync(
        HttpContext context, IngressTable table, IngressRequest request, IngressRoute route, ForwardedHeaders headers)
    {
        IngressOptions options = route.Options;
        // The pod may trust these headers, so the caller's are removed even if the check that sets them is skipped.
        if (options.Passwords is not null) headers.Replaced.Add(("Authorization", default));
        foreach (string name in options.External?.ResponseHeaders ?? []) headers.Replaced.Add((name, default));

        OwnAnswer? refusal = AdmitsAddress(options, request) ? null : Forbidden;
        bool IsDecided(OwnAnswer? result) => options.SatisfiesAny == (result is null);
        if ((refusal is not null || !options.Allowed.IsEmpty) && IsDecided(refusal)) return refusal;
        if (options.Passwords is { } basic)
        {
            refusal = await CheckPasswordAsync(context, new SecretName(route.Namespace, basic.Secret), basic);
            if (IsDecided(refusal)) return refusal;
        }
        if (options.External is null) return refusal;
        OwnAnswer? external = await _external.AskAsync(context, table, request, route, headers);
        // A caller who may still log in with a password is asked for it.
        return external is { Code: 401 or 403, Challenge: null } && refusal is { Code: 401 } ? refusal : external;
    }

    public void Dispose()
    {
        _checker.Dispose();
        _external.Dispose();
    }

    private async Task<OwnAnswer?> CheckPasswordAsync(HttpContext context, SecretName secret, BasicAuth basic)
    {
        if (passwords(secret)?.FileOf(basic) is not { } file)
        {
            return new(503, "the passwords of this Ingress are missing; its events say why");
        }
        bool? isRight = await _checker.CheckAsync(file, context.Request.Headers.Authorization.ToString(), context.RequestAborted);
        if (isRight is null) return new(503, "too many passwords wait for their check; try again");
        if (isRight.Value) return null;
        var realm = new StringBuilder(PathPattern.BytesOf(basic.Realm)).Replace("\\", "\\\\").Replace("\"", "\\\"");
        return new(401, "a user name and a password are needed") { Challenge = $"Basic realm=\"{realm}\"" };
    }
}
