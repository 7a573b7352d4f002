using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Api.Protocol;

namespace Hive.Api.Authentication;

/// <summary>
/// A POST with a certificate or token answers with the token of a link. A POST with that token
/// answers with the token of a session. A DELETE ends the caller's session.
/// </summary>
internal sealed class SessionEndpoint(BrowserSessionTable sessions) : IEndpoint
{
    public const string Path = "/hive/v1/browser-session";

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != Path) return false;
        request.Http.Response.Headers.CacheControl = "no-store";
        if (Answer(request).TryGet(out JsonObject? answer, out StatusError? error)) await request.AnswerLineAsync(200, answer);
        else await request.RefuseAsync(error);
        return true;
    }

    private Outcome<JsonObject> Answer(ApiRequest request)
    {
        string? token = Authenticator.BearerOf(request);
        bool isSession = token is not null && BrowserSessionTable.IsSession(token);
        if (request.IsMethod("DELETE"))
        {
            if (!isSession) return StatusErrors.BadRequest("only a session of the dashboard can be ended here");
            sessions.End(token!);
            return new JsonObject { ["result"] = "OK" };
        }
        if (!request.IsMethod("POST")) return StatusErrors.MethodNotAllowed;
        if (isSession) return StatusErrors.BadRequest("a session cannot be prolonged; run `hive ui` again");
        if (request.Assumed.Count > 0) return StatusErrors.BadRequest("a link logs in its caller; ask without impersonation");
        if (token is not null && BrowserSessionTable.IsLink(token))
        {
            return sessions.Redeem(token) is { } session ? Granted(session, request) : StatusErrors.Unauthorized;
        }
        // The connection's own certificate is disposed with it.
        X509Certificate2? certificate = token is null && request.Http.Connection.ClientCertificate is { } shown
            ? X509CertificateLoader.LoadCertificate(shown.RawData)
            : null;
        return sessions.CreateLink(new LentCredential(request.User.Name, token, certificate), request.User.IsSuperuser) is { } link
            ? Granted(link, request)
            : StatusErrors.Unavailable($"this queen has {request.Limits.BrowserSessions} sessions of the dashboard; use another queen");
    }

    private static JsonObject Granted(string token, ApiRequest request) => new() { ["token"] = token, ["user"] = request.User.Name };
}
