using Microsoft.AspNetCore.Http;

namespace Hive.Network.Ingresses;

/// <summary>Recognises an answer that sends a browser back to the address that it has just called. Pure.</summary>
internal static class RedirectLoop
{
    /// <param name="toHttps">True if the proxy redirects calls without TLS to the same address with TLS.</param>
    public static bool IsIn(HttpContext context, IngressRequest request, bool toHttps)
    {
        HttpResponse answer = context.Response;
        if (answer.StatusCode is not (301 or 302 or 303 or 307 or 308)) return false;
        // A form may lead to its own page, and a caller that gets its first cookie makes another call next.
        if (request.Method is not ("GET" or "HEAD")) return false;
        if (answer.Headers.SetCookie.Count > 0 && context.Request.Headers.Cookie.Count == 0) return false;

        string location = answer.Headers.Location.ToString(), target = request.Target.RawPath + request.Target.Query;
        return location == target
            || location == $"{request.Scheme}://{request.HostAndPort}{target}"
            || (toHttps && request.IsHttps && location == $"http://{request.HostAndPort}{target}");
    }
}
