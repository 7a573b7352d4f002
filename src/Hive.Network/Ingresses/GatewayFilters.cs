using Hive.Objects;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Hive.Network.Ingresses;

/// <summary>Carries out the filters of an HTTPRoute's rule.</summary>
internal static class GatewayFilters
{
    public static RouteChoice Choose(IngressRoute route, HttpRule rule, IngressRequest request, int? httpsPort)
    {
        if (rule.Problem is not null) return new(null, "", new(500, "this rule of an HTTPRoute is not served; its status says why"));
        if (!route.Options.Refusals.IsEmpty) return new(null, "", new(503, "this HTTPRoute is not served; its status says why"));
        UrlEdit? edit = rule.Redirect ?? rule.Rewrite;
        string path = request.Target.RawPath;
        if (edit?.Path is { } replacement)
        {
            path = edit.ReplacesPrefix ? WithPrefix(replacement, route, request.Target) : replacement;
            if (!path.StartsWith('/')) path = "/" + path;
            if (RequestTarget.LeadsUp(path)) return new(null, "", new(400, "the rewritten path has a dot segment"));
        }
        string target = path + request.Target.Query;
        if (rule.Redirect is not { } redirect) return new(route, target, null);
        OwnAnswer answer = OwnAnswer.Redirect(redirect.Code, OriginOf(redirect, request, httpsPort) + target);
        return new(null, "", answer with { Headers = rule.ResponseHeaders });
    }

    /// <summary>Edits the caller's headers. The edits also win over the headers that the proxy sets.</summary>
    public static void EditRequest(HttpRule rule, IHeaderDictionary sent, ForwardedHeaders forwarded)
    {
        foreach (HeaderEdit edit in rule.RequestHeaders)
        {
            // An addition must not bring back a value that the caller has forged.
            Apply(ForwardedHeaders.DescribesCaller(edit.Name) ? edit with { Appends = false } : edit, sent);
            forwarded.Replaced.Add((edit.Name, sent[edit.Name].Count > 1 ? sent[edit.Name].ToString() : sent[edit.Name]));
        }
        if (rule.Rewrite?.Host is { } host) forwarded.Replaced.Add(("Host", host));
    }

    public static void Apply(HeaderEdit edit, IHeaderDictionary headers)
    {
        if (edit.Value is null) headers.Remove(edit.Name);
        else headers[edit.Name] = edit.Appends ? StringValues.Concat(headers[edit.Name], edit.Value) : edit.Value;
    }

    /// <summary>The rest of the path keeps the caller's encoding, unless the prefix itself was encoded.</summary>
    private static string WithPrefix(string prefix, IngressRoute route, RequestTarget target)
    {
        int length = route.Path.Length;
        string rest = route.Matches(target.RawPath) ? target.RawPath[length..] : RequestTarget.Encode(target.Path[length..]);
        return prefix.TrimEnd('/') + rest;
    }

    private static string OriginOf(UrlEdit redirect, IngressRequest request, int? httpsPort)
    {
        string scheme = redirect.Scheme ?? request.Scheme;
        int usual = scheme == "https" ? 443 : 80;
        int port = redirect switch
        {
            { Port: { } given } => given,
            { Scheme: null } => new HostString(request.HostAndPort).Port ?? usual,
            { Scheme: "https", Host: null } when new HostString(request.HostAndPort).Port is not null => httpsPort ?? usual,
            _ => usual,
        };
        return $"{scheme}://{redirect.Host ?? request.Host}{(port == usual ? "" : $":{port}")}";
    }
}
