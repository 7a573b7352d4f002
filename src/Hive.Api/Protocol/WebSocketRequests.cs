using System.Buffers.Text;
using System.Net.WebSockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Api.Protocol;

/// <summary>Accepts WebSockets, and handles the special form of such requests from browsers.</summary>
internal static class WebSocketRequests
{
    private const string TokenPrefix = "base64url.bearer.authorization.k8s.io.", Protocols = "Sec-WebSocket-Protocol";

    public static bool IsAskedFor(HttpContext http) => IsOverHttp2(http)
        || (http.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true }
            && string.Equals(http.Request.Headers.Upgrade, "websocket", StringComparison.OrdinalIgnoreCase));

    /// <summary>Null if the request asks for no WebSocket, or for one that <see cref="AcceptAsync"/> can accept.</summary>
    public static StatusError? Check(HttpContext http)
    {
        if (!IsAskedFor(http)) return null;
        if (http.Request.Headers.SecWebSocketVersion != "13")
        {
            http.Response.Headers.SecWebSocketVersion = "13";
            return StatusErrors.BadRequest("only version 13 of the WebSocket protocol is served");
        }
        if (!IsOverHttp2(http) && http.Request.Headers.SecWebSocketKey.Count != 1)
        {
            return StatusErrors.BadRequest("a WebSocket needs one key");
        }
        return Offered(http.Request) switch
        {
            [] => null,
            [var only] when only.All(letter => letter is > ' ' and <= '~') => null,
            _ => StatusErrors.BadRequest("a watch accepts any one WebSocket protocol, but does not choose among several"),
        };
    }

    /// <summary>Confirms the protocol that the client names, as Kubernetes does. It has no influence on the messages.</summary>
    public static async Task<WebSocket> AcceptAsync(HttpContext http)
    {
        IHeaderDictionary headers = http.Response.Headers;
        if (Offered(http.Request) is [var protocol]) headers.SecWebSocketProtocol = protocol;
        if (!IsOverHttp2(http))
        {
            headers.Upgrade = "websocket";
            headers.SecWebSocketAccept = Platform.WebSocketProof.For(http.Request.Headers.SecWebSocketKey.ToString());
        }
        Stream transport = IsOverHttp2(http)
            ? await http.Features.GetRequiredFeature<IHttpExtendedConnectFeature>().AcceptAsync()
            : await http.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
        return WebSocket.CreateFromStream(transport,
            new WebSocketCreationOptions { IsServer = true, KeepAliveInterval = WebSocket.DefaultKeepAliveInterval });
    }

    /// <summary>
    /// Over HTTP/2, browsers use CONNECT (RFC 8441). It is converted to GET, because all rules here
    /// expect GET.
    /// </summary>
    public static void Normalize(HttpContext http)
    {
        if (IsOverHttp2(http)) http.Request.Method = HttpMethods.Get;
    }

    public static bool IsOverHttp2(HttpContext http) =>
        http.Features.Get<IHttpExtendedConnectFeature>() is { IsExtendedConnect: true, Protocol: "websocket" };

    /// <summary>
    /// Reads the bearer token from the client's list of protocols, as in Kubernetes, because a
    /// browser cannot send an Authorization header with a WebSocket. Removes it from the list, so
    /// that it is not forwarded. Null if there is none.
    /// </summary>
    public static string? TakeToken(HttpRequest request)
    {
        string[] offered = Offered(request);
        if (offered.FirstOrDefault(protocol => protocol.StartsWith(TokenPrefix, StringComparison.Ordinal)) is not { } found) return null;
        request.Headers[Protocols] = string.Join(", ", offered.Where(protocol => protocol != found));
        string encoded = found[TokenPrefix.Length..];
        return Base64Url.IsValid(encoded) ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(encoded)) : "";
    }

    private static string[] Offered(HttpRequest request) => [.. request.Headers[Protocols]
        .SelectMany(value => (value ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))];
}
