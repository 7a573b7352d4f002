using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Hive.Objects;
using Microsoft.AspNetCore.Http;

namespace Hive.Network.Ingresses;

/// <summary>The facts about a request that routes use. Pure.</summary>
/// <param name="HostAndPort">The header <c>Host</c>.</param>
/// <param name="Port">The port to which the caller connected.</param>
internal sealed record IngressRequest(string Method, bool IsHttps, string HostAndPort, int Port, RequestTarget Target, IPAddress Caller)
{
    /// <summary>In lower case, without port and final dot.</summary>
    public string Host { get; } = new HostString(HostAndPort).Host.TrimEnd('.').ToLowerInvariant();

    /// <summary>For the conditions of HTTPRoutes. Without it, none of them matches.</summary>
    public HttpRequest? Http { get; init; }

    public string Scheme => IsHttps ? "https" : "http";

    /// <summary>Only a trusted proxy may name another caller or protocol.</summary>
    public static IngressRequest Of(HttpContext context, RequestTarget target, ImmutableArray<IPNetwork> trusted)
    {
        IHeaderDictionary headers = context.Request.Headers;
        IPAddress peer = Unmapped(context.Connection.RemoteIpAddress ?? IPAddress.None);
        var request = new IngressRequest(
            context.Request.Method, context.Request.IsHttps, headers.Host.ToString(), context.Connection.LocalPort, target, peer)
        {
            Http = context.Request,
        };
        if (!IsIn(trusted, peer)) return request;
        request = request with { Caller = CallerBehind(peer, headers["X-Forwarded-For"].ToString(), trusted) };
        string scheme = headers["X-Forwarded-Proto"].ToString().Split(',', StringSplitOptions.TrimEntries)[^1].ToLowerInvariant();
        if (scheme is not ("http" or "https")) return request;
        bool hasPort = ushort.TryParse(headers["X-Forwarded-Port"], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port);
        return request with { IsHttps = scheme == "https", Port = hasPort ? port : scheme == "https" ? 443 : 80 };
    }

    public static bool IsIn(ImmutableArray<IPNetwork> ranges, IPAddress address)
    {
        foreach (IPNetwork range in ranges)
        {
            if (range.Contains(address)) return true;
        }
        return false;
    }

    /// <summary>The result has only characters that may stand in an address.</summary>
    /// <param name="pattern">Gives the groups. It must match the path.</param>
    public string Expand(RequestTemplate template, Regex? pattern)
    {
        Match? match = null;
        return template.Expand(ValueOf, (number, isInQuery) =>
        {
            string group = (match ??= pattern?.Match(Target.Path))?.Groups[number].Value ?? "";
            return isInQuery ? RequestTarget.Encode(group, kept: "/") : RequestTarget.Encode(group);
        });
    }

    /// <summary>A socket for both families shows IPv4 callers as IPv6 addresses. The zone of a link-local address is dropped.</summary>
    private static IPAddress Unmapped(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address.IsIPv6LinkLocal ? new IPAddress(address.GetAddressBytes()) : address;

    /// <summary>Each proxy appends its own caller. So the list is true from its end to the first address that is not trusted.</summary>
    private static IPAddress CallerBehind(IPAddress proxy, string forwardedFor, ImmutableArray<IPNetwork> trusted)
    {
        IPAddress caller = proxy;
        string[] entries = forwardedFor.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        for (int i = entries.Length - 1; i >= 0 && IsIn(trusted, caller); i--)
        {
            // An unreadable caller must not inherit the rights of the proxy.
            if (!IPEndPoint.TryParse(entries[i], out IPEndPoint? named)) return IPAddress.Any;
            caller = Unmapped(named.Address);
        }
        return caller;
    }

    private string ValueOf(RequestVariable variable) => variable switch
    {
        RequestVariable.Scheme => Scheme,
        RequestVariable.Host => Host,
        RequestVariable.HostAndPort => HostAndPort,
        RequestVariable.Target => Target.ToString(),
        RequestVariable.EscapedTarget => RequestTarget.Encode(Target.ToString(), kept: ""),
        RequestVariable.Path => RequestTarget.Encode(Target.Path),
        RequestVariable.Query => Target.Query.Length > 0 ? Target.Query[1..] : "",
        RequestVariable.QueryMark => Target.Query.Length > 1 ? "?" : "",
        RequestVariable.Method => Method,
        RequestVariable.Caller => Caller.ToString(),
        _ => throw new ArgumentOutOfRangeException(nameof(variable)),
    };
}
