using System.Globalization;
using System.Text.RegularExpressions;

namespace Hive.Objects;

/// <summary>Reads one rule of an HTTPRoute. Each part that Hive does not carry out becomes the rule's problem.</summary>
internal sealed partial class HttpRuleReader
{
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromDays(7);

    /// <summary>These headers tell where a message ends, or end a loop of proxies.</summary>
    private static readonly string[] Framing = ["Connection", "Content-Length", "Transfer-Encoding", "Upgrade", "CDN-Loop"];

    private GatewayProblem? _problem;

    [GeneratedRegex("^(?:([0-9]{1,5})(ms|h|m|s)){1,4}$")]
    private static partial Regex Duration { get; }

    public static HttpRule Read(SpecReader spec, string home, GatewaySource source)
    {
        var reader = new HttpRuleReader();
        reader.Allow(spec, "name", "matches", "filters", "backendRefs", "timeouts");
        var rule = new HttpRule([.. spec.Items("matches").DefaultIfEmpty().Select(reader.MatchOf)])
        {
            Backends = [.. spec.Items("backendRefs").Select(backend => reader.BackendOf(backend, home, source))],
            Timeout = reader.TimeoutOf(spec["timeouts"]),
        };
        rule = spec.Items("filters").Aggregate(rule, reader.WithFilter);
        return rule with { Problem = reader._problem };
    }

    /// <summary>The text with which each match of a pattern begins.</summary>
    private static string StartOf(string pattern)
    {
        if (pattern.Contains('|', StringComparison.Ordinal)) return "";
        pattern = pattern.TrimStart('^');
        string start = PathPattern.LiteralStart(pattern);
        bool isLastOptional = start.Length > 0 && pattern.ElementAtOrDefault(start.Length) is '?' or '*' or '{';
        return isLastOptional ? start[..^1] : start;
    }

    private static bool IsVisible(string? text) => text is null || text.All(c => c is > ' ' and <= '~' and not ('?' or '#'));

    private void Refuse(string what) => _problem ??= GatewayProblem.Unsupported(what);

    private void Allow(SpecReader spec, params string[] fields)
    {
        if (spec.FindUnknown(fields) is { } unknown) Refuse($"the field {unknown}");
    }

    private HttpMatch MatchOf(SpecReader spec)
    {
        Allow(spec, "path", "method", "headers", "queryParams");
        string type = spec["path"].Text("type") ?? "PathPrefix", path = spec["path"].Text("value") ?? "/";
        bool isKnown = type is "Exact" or "PathPrefix";
        if (!isKnown) Refuse($"paths of the type {type}");
        return new HttpMatch(type == "PathPrefix" ? path.TrimEnd('/') : path, IsExact: type == "Exact")
        {
            ClosedStart = isKnown ? null : StartOf(path),
            Method = spec.Text("method"),
            Headers = [.. spec.Items("headers").Select(PairOf).DistinctBy(pair => pair.Name, StringComparer.OrdinalIgnoreCase)],
            Parameters = [.. spec.Items("queryParams").Select(PairOf).DistinctBy(pair => pair.Name)],
        };
    }

    private (string Name, string? Value) PairOf(SpecReader spec)
    {
        bool isExact = spec.Text("type") is null or "Exact";
        if (!isExact) Refuse($"matches of the type {spec.Text("type")}");
        return (spec.Text("name") ?? "", isExact ? PathPattern.BytesOf(spec.Text("value") ?? "") : null);
    }

    private HttpBackend BackendOf(SpecReader spec, string home, GatewaySource source)
    {
        if (spec.FindUnknown("group", "kind", "namespace", "name", "port", "weight") is { } unknown) Refuse($"{unknown} of a backend");
        string space = spec.Text("namespace") ?? home, name = spec.Text("name") ?? "";
        bool isService = spec.Text("group") is null or "" && spec.Text("kind") is null or "Service";
        GatewayProblem? problem = isService
            ? source.CheckReference("HTTPRoute", home, "Service", space, name)
            : new("InvalidKind", $"the backend {name} is not a Service");
        return new(space, name, spec.Number("port") ?? 0, spec.Number("weight") ?? 1, problem);
    }

    private HttpRule WithFilter(HttpRule rule, SpecReader filter)
    {
        switch (filter.Text("type"))
        {
            case "RequestHeaderModifier":
                return rule with { RequestHeaders = [.. rule.RequestHeaders, .. EditsOf(filter["requestHeaderModifier"])] };
            case "ResponseHeaderModifier":
                return rule with { ResponseHeaders = [.. rule.ResponseHeaders, .. EditsOf(filter["responseHeaderModifier"])] };
            case "RequestRedirect":
                return rule with { Redirect = UrlOf(filter["requestRedirect"]) };
            case "URLRewrite":
                return rule with { Rewrite = UrlOf(filter["urlRewrite"]) };
            case var other:
                Refuse($"the filter {other}");
                return rule;
        }
    }

    private HeaderEdit[] EditsOf(SpecReader spec)
    {
        IEnumerable<HeaderEdit> Of(string list, bool appends) => spec.Items(list)
            .Select(one => new HeaderEdit(one.Text("name") ?? "", PathPattern.BytesOf(one.Text("value") ?? ""), appends));

        Allow(spec, "set", "add", "remove");
        HeaderEdit[] edits =
            [.. Of("set", false), .. Of("add", true), .. spec.Texts("remove").Select(name => new HeaderEdit(name, null, false))];
        foreach ((string name, string? value, _) in edits)
        {
            bool isValid = HeaderText.IsToken(name) && HeaderText.IsValue(value ?? "");
            if (!isValid || Framing.Contains(name, StringComparer.OrdinalIgnoreCase)) Refuse($"this change of the header {name}");
        }
        return edits;
    }

    private UrlEdit UrlOf(SpecReader spec)
    {
        Allow(spec, "scheme", "hostname", "port", "path", "statusCode");
        Allow(spec["path"], "type", "replaceFullPath", "replacePrefixMatch");
        string? prefix = spec["path"].Text("replacePrefixMatch"), path = prefix ?? spec["path"].Text("replaceFullPath");
        int code = spec.Number("statusCode") ?? 302;
        var edit = new UrlEdit(spec.Text("scheme"), spec.Text("hostname"), spec.Number("port"), path, prefix is not null, code);
        if (!IsVisible(edit.Host) || !IsVisible(path)) Refuse("a host or path with characters that must be percent-encoded");
        if (edit.Scheme is not (null or "http" or "https")) Refuse($"the scheme {edit.Scheme}");
        if (code is not (301 or 302 or 303 or 307 or 308)) Refuse($"the status code {code}");
        return edit;
    }

    /// <summary>A request is sent to one pod at most, so the shorter of the two timeouts holds.</summary>
    private TimeSpan? TimeoutOf(SpecReader spec)
    {
        Allow(spec, "request", "backendRequest");
        TimeSpan[] given = [.. new[] { spec.Text("request"), spec.Text("backendRequest") }.OfType<string>().Select(SpanOf)];
        return given.Length == 0 ? null : given.Where(span => span > TimeSpan.Zero).DefaultIfEmpty().Min();
    }

    private TimeSpan SpanOf(string text)
    {
        Match match = Duration.Match(text);
        if (!match.Success) Refuse($"the timeout {text}");
        TimeSpan sum = TimeSpan.Zero;
        foreach ((Capture count, Capture unit) in match.Groups[1].Captures.Zip(match.Groups[2].Captures))
        {
            long milliseconds = unit.Value switch { "h" => 3_600_000, "m" => 60_000, "s" => 1000, _ => 1 };
            sum += TimeSpan.FromMilliseconds(milliseconds * int.Parse(count.Value, CultureInfo.InvariantCulture));
        }
        return sum < LongestTimeout ? sum : LongestTimeout;
    }
}
