using System.Text.RegularExpressions;

namespace Hive.Transfer.Verdicts;

/// <summary>A page that a web server gets from a backend.</summary>
internal sealed record ProxiedPage(string Host, int Port, bool IsSecure, string Path)
{
    /// <summary>True for a server that answers 503 if its backend is missing, as Apache's httpd does. Others answer 502.</summary>
    public bool FailsWith503 { get; init; }

    public override string ToString() => Host == ProxySettings.AnyHost ? Path : $"{(IsSecure ? "https" : "http")}://{Host}{Path}";
}

/// <summary>Finds what leads to certain backends in the settings of nginx, Caddy or Apache's httpd. Pure.</summary>
internal sealed partial class ProxySettings
{
    public const string AnyHost = "localhost";

    private const int HttpPort = 80, HttpsPort = 443, MostDepth = 16;

    private readonly Directive _top;
    private readonly Directive[] _all;

    /// <summary>The addresses of each upstream of nginx.</summary>
    private readonly ILookup<string, string> _upstreams;

    public ProxySettings(string text)
    {
        _top = new Directive([], ReadBlock(new Queue<string>(Tokens(text)), depth: 0));
        _all = [.. _top.Descendants()];
        var servers =
            from upstream in _all
            where upstream.Is("upstream") && upstream.Values.Length > 0
            from server in upstream.All("server")
            select (Upstream: upstream.Values[0].ToLowerInvariant(), Address: server.Values.FirstOrDefault(""));
        _upstreams = servers.ToLookup(one => one.Upstream, one => one.Address);
    }

    /// <summary>The files and patterns that the settings include. Those with other characters are left out.</summary>
    public IEnumerable<string> Includes => _all.Where(one => one.Is("include") || one.Is("IncludeOptional") || one.Is("import"))
        .SelectMany(one => one.Values.Take(1))
        .Where(path => PlainPath().IsMatch(path));

    /// <summary>Returns the ports at which the proxy calls a backend, whichever requests it does that for.</summary>
    /// <param name="names">The names of that backend.</param>
    public IEnumerable<int> FindPorts(IReadOnlySet<string> names)
    {
        static int? UsualPortOf(string address) => address.Split("://") switch
        {
            [_, var rest] when rest.Split('/')[0].Contains(':', StringComparison.Ordinal) => null,
            ["http", _] => HttpPort,
            ["https", _] => HttpsPort,
            _ => null,
        };

        IEnumerable<string> called = _all.Where(IsPass).SelectMany(AddressesOf).Where(address => names.Contains(HostIn(address)));
        return called.Select(address => PortIn(address) ?? UsualPortOf(address)).OfType<int>().Distinct();
    }

    /// <summary>Returns the pages that a backend serves. For a pattern, that is the first page of its host.</summary>
    /// <inheritdoc cref="FindPorts"/>
    public IEnumerable<ProxiedPage> FindPages(IReadOnlySet<string> names)
    {
        bool Calls(Directive one) => (IsPass(one) || one.Is("set")) && AddressesOf(one).Select(HostIn).Any(names.Contains);

        IEnumerable<ProxiedPage> ofNginx = _all.Where(one => one.Is("server")).SelectMany(server => PagesOfNginx(server, Calls));
        IEnumerable<ProxiedPage> ofHttpd = _all.Where(one => one.Is("VirtualHost")).SelectMany(host => PagesOfHttpd(host, Calls));
        IEnumerable<ProxiedPage> ofCaddy = _top.Children.SelectMany(site => PagesOfCaddy(site, Calls));
        return ofNginx.Concat(ofHttpd).Concat(ofCaddy).Distinct();
    }

    private static bool IsPassOfCaddy(Directive one) => one.Is("reverse_proxy") || one.Is("php_fastcgi");

    private static bool IsPass(Directive one) =>
        one.Name.EndsWith("_pass", StringComparison.Ordinal) || one.Is("ProxyPass") || one.Is("SetHandler") || IsPassOfCaddy(one);

    private static IEnumerable<ProxiedPage> PagesOfNginx(Directive server, Func<Directive, bool> calls)
    {
        // A server that passes its connections itself is one of the module "stream", and does not speak HTTP.
        if (server.Children.Any(IsPass)) return [];
        string[] paths = [.. server.Descendants().Where(block => block.Children.Any(calls)).Select(block => PathIn(block.Values))];
        string host = HostAmong(server.All("server_name").SelectMany(one => one.Values));
        string[][] listeners = [.. server.All("listen").Select(one => one.Values).Where(values => !values.Contains("quic"))];
        ProxiedPage PageAt(string[] listener, string path) =>
            new(host, PortIn(listener.FirstOrDefault("")) ?? HttpPort, IsSecure: listener.Contains("ssl"), path);

        return listeners.DefaultIfEmpty([]).SelectMany(_ => paths, PageAt);
    }

    private static IEnumerable<ProxiedPage> PagesOfHttpd(Directive virtualHost, Func<Directive, bool> calls)
    {
        string host = HostAmong(virtualHost.All("ServerName").SelectMany(one => one.Values));
        bool isSecure = virtualHost.All("SSLEngine").Any(one => one.Values is ["on" or "On"]);
        int port = PortIn(virtualHost.Values.FirstOrDefault("")) ?? HttpPort;
        return
            from block in virtualHost.Descendants()
            from pass in block.Children.Where(calls)
            select new ProxiedPage(host, port, isSecure, PathIn([.. pass.Values, .. block.Values])) { FailsWith503 = true };
    }

    private static IEnumerable<ProxiedPage> PagesOfCaddy(Directive site, Func<Directive, bool> calls)
    {
        string address = site.Name.TrimEnd(',');
        bool isPlain = address.StartsWith("http://", StringComparison.Ordinal) || address.StartsWith(':') || PortIn(address) == HttpPort;
        int port = PortIn(address) ?? (isPlain ? HttpPort : HttpsPort);
        return
            from block in site.Descendants()
            from pass in block.Children.Where(one => IsPassOfCaddy(one) && calls(one))
            select new ProxiedPage(HostAmong([address]), port, IsSecure: !isPlain, PathIn([.. pass.Values, .. block.Values]));
    }

    /// <summary>Returns the values of a directive and of its block. An upstream is replaced by its servers.</summary>
    private IEnumerable<string> AddressesOf(Directive pass) => pass.Descendants()
        .SelectMany(one => one.Values)
        .SelectMany(value => _upstreams[HostIn(value)].DefaultIfEmpty(value));

    private static string HostIn(string address) => address.Split("://")[^1].Split(':', '/', '$')[0].ToLowerInvariant();

    private static string HostAmong(IEnumerable<string> addresses) =>
        addresses.Select(address => HostIn(address).Replace("*", "www", StringComparison.Ordinal).TrimStart('.'))
            .FirstOrDefault(host => host != "_" && Uri.CheckHostName(host) != UriHostNameType.Unknown) ?? AnyHost;

    private static string PathIn(string[] values)
    {
        string? path = values is ["~" or "~*", ..] ? null : values.FirstOrDefault(value => value.StartsWith('/'))?.TrimEnd('*');
        return path is not null && Uri.IsWellFormedUriString(path, UriKind.Relative) ? path : "/";
    }

    private static int? PortIn(string address) =>
        ushort.TryParse(address.Split("://")[^1].Split('/', '$')[0].Split(':')[^1], out ushort port) ? port : null;

    /// <summary>Gives the sections of httpd the form of blocks.</summary>
    private static IEnumerable<string> Tokens(string text)
    {
        string blocks = SectionStart().Replace(SectionEnd().Replace(text, "}"), "$1 {");
        return Token().Matches(blocks).Select(match => match.Value).Where(token => !token.StartsWith('#'));
    }

    private static List<Directive> ReadBlock(Queue<string> tokens, int depth)
    {
        List<Directive> directives = [];
        List<string> words = [];
        while (tokens.TryDequeue(out string? token))
        {
            // A line ends a directive of Caddy and httpd. One of nginx may go on in the next line.
            bool isBraceNext = tokens.TryPeek(out string? next) && next == "{";
            bool lacksValue = words is [var name] && name.EndsWith("_pass", StringComparison.Ordinal);
            if (token == "\n" && (isBraceNext || lacksValue)) continue;
            if (token is not (";" or "\n" or "{" or "}"))
            {
                words.Add(token.Trim('"', '\''));
                continue;
            }
            List<Directive> children = token == "{" && depth < MostDepth ? ReadBlock(tokens, depth + 1) : [];
            if (words.Count > 0) directives.Add(new Directive([.. words], children));
            words.Clear();
            if (token == "}" && depth > 0) break;
        }
        return directives;
    }

    /// <summary>A comment, a quoted text, a word that may have placeholders such as <c>${a}</c> or <c>{a}</c>, or a separator.</summary>
    [GeneratedRegex("""#[^\n]*|"[^"\n]*"|'[^'\n]*'|(?:\{[^\s;{}]+\}|[^\s;{}])+|[;{}\n]""")]
    private static partial Regex Token();

    [GeneratedRegex(@"^[\w/*][\w./*-]*$")]
    private static partial Regex PlainPath();

    [GeneratedRegex(@"^[ \t]*<(\w[^>\n]*)>", RegexOptions.Multiline)]
    private static partial Regex SectionStart();

    [GeneratedRegex(@"^[ \t]*</\w+>", RegexOptions.Multiline)]
    private static partial Regex SectionEnd();

    private sealed record Directive(string[] Words, List<Directive> Children)
    {
        public string Name => Words.FirstOrDefault("");

        public string[] Values => [.. Words.Skip(1)];

        public bool Is(string name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);

        public IEnumerable<Directive> All(string name) => Children.Where(child => child.Is(name));

        /// <summary>This directive and all in its block.</summary>
        public IEnumerable<Directive> Descendants() => Children.SelectMany(child => child.Descendants()).Prepend(this);
    }
}
