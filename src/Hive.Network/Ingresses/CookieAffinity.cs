using System.Security.Cryptography;
using System.Text;
using Hive.Objects;
using Microsoft.AspNetCore.Http;

namespace Hive.Network.Ingresses;

/// <summary>Keeps a client on one pod. The cookie is a hash of the pod's address, so all nodes read it without shared state.</summary>
internal static class CookieAffinity
{
    private const int KeyBytes = 12;

    public static string KeyOf(string salt, string origin) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(salt + origin)).AsSpan(0, KeyBytes));

    /// <summary>The index of the client's pod, or -1. A browser sends one cookie of this name for each path above the request's.</summary>
    public static int FindPod(HttpRequest request, AffinityCookie cookie, IngressTarget target)
    {
        foreach (string pair in request.Headers.Cookie.SelectMany(line => line!.Split(';', StringSplitOptions.TrimEntries)))
        {
            if (pair.Split('=') is not [var name, var key] || name != cookie.Name) continue;
            if (Array.IndexOf(target.AffinityKeys, key) is >= 0 and var pod) return pod;
        }
        return -1;
    }

    /// <summary>Sets the cookie, unless the client's own pod has answered.</summary>
    public static void Remember(HttpContext context, IngressRoute route, string origin, bool isHttps)
    {
        AffinityCookie cookie = route.Affinity!;
        int pod = Array.IndexOf(route.Target.Origins, origin);
        if (pod == FindPod(context.Request, cookie, route.Target)) return;
        string ofRoute = route.Pattern is null && route.Path != "" ? RequestTarget.Encode(route.Path, kept: "/!$&'()*+=:@") : "/";
        context.Response.Cookies.Append(cookie.Name, route.Target.AffinityKeys[pod], new CookieOptions
        {
            Path = cookie.Path ?? ofRoute,
            Domain = cookie.Domain,
            MaxAge = cookie.Seconds is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
            SameSite = Enum.TryParse(cookie.SameSite, ignoreCase: true, out SameSiteMode mode) ? mode : SameSiteMode.Unspecified,
            Secure = cookie.IsSecure || isHttps,
            HttpOnly = true,
        });
    }
}
