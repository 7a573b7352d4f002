using System.Text.RegularExpressions;

namespace Hive.Commands.Waiting;

/// <summary>A page that a web server gets from a backend.</summary>
internal sealed record ProxiedPage(string Host, int Port, bool IsSecure, string Path)
{
    /// <summary>True for a server that answers 503 if its backend is missing, as Apache's httpd does. Others answer 502.</summary>
    public bool FailsWith503 { get; init; }

    public override string ToString() => Host == ProxySettings.AnyHost ? Path : $"{(IsSecure ? "https" : "http")}://{Host}{Path}";
}

/// <summary>Finds the pages that lead to certain backends, in the settings of nginx, Caddy or Apache's httpd. Pure.</summary>
/// <param name="backends">The names of those backends.</param>
internal sealed partial class ProxySettings(IReadOnlySet<string> backends)
{
    public const string AnyHost = "localhost";

    private const int HttpPort = 80, HttpsPort = 443, MostDepth = 16;

    public IEnumerable<ProxiedPage> FindPages(string text)
    {
        var top = new Directive([], ReadBlock(new Queue<string>(Tokens(text)), depth: 0));
        Directive[] all = [.. top.Descendants()];
        HashSet<string> names = [.. backends];
        names.UnionWith(all.Where(one => one.Is("upstream") && Mentions(one, backends)).SelectMany(one => one.Values));

        IEnumerable<ProxiedPage> ofNginx = all.Where(one => one.Is("server")).SelectMany(server => PagesOfNginx(server, names));
        IEnumerable<ProxiedPage> ofHttpd = all.Where(one => one.Is("VirtualHost")).SelectMany(host => PagesOfHttpd(host, names));
        IEnumerable<ProxiedPage> ofCaddy = top.Children.SelectMany(site => PagesOfCaddy(site, names));
        return ofNginx.Concat(ofHttpd).Concat(ofCaddy).Distinct();
    }

    private static IEnumerable<ProxiedPage> PagesOfNginx(Directive server, HashSet<string> names)
    {
        bool IsPass(Directive one) => one.Name.EndsWith("_pass", StringComparison.Ordinal) || one.Is("set");
        bool LeadsToBackend(Directive block) => block.Children.Any(one => IsPass(one) && Mentions(one, names));

        // The first page of a site usually leads to its named locations and patterns.
        string[] paths = [.. server.Descendants().Where(LeadsToBackend).Select(block => PathIn(block.Values))];
        string host = HostAmong(server.All("server_name").SelectMany(one => one.Values));
        Directive[] listeners = [.. server.All("listen").Where(one => !one.Values.Contains("quic"))];
        bool IsSecure(Directive listener) => listener.Values.Contains("ssl");

        if (listeners.Length == 0) return paths.Select(path => new ProxiedPage(host, HttpPort, IsSecure: false, path));
        return listeners.SelectMany(_ => paths, (one, path) => new ProxiedPage(host, PortIn(one.Values) ?? HttpPort, IsSecure(one), path));
    }

    private static IEnumerable<ProxiedPage> PagesOfHttpd(Directive virtualHost, HashSet<string> names)
    {
        string host = HostAmong(virtualHost.All("ServerName").SelectMany(one => one.Values));
        bool isSecure = virtualHost.All("SSLEngine").Any(one => one.Values is ["on" or "On"]);
        IEnumerable<Directive> passes = virtualHost.Descendants().Where(one => one.Is("ProxyPass") || one.Is("SetHandler"));
        int port = PortIn(virtualHost.Values) ?? HttpPort;
        return passes.Where(pass => Mentions(pass, names))
            .Select(pass => new ProxiedPage(host, port, isSecure, PathIn(pass.Values)) { FailsWith503 = true });
    }

    private static IEnumerable<ProxiedPage> PagesOfCaddy(Directive site, HashSet<string> names)
    {
        bool IsPass(Directive one) => (one.Is("reverse_proxy") || one.Is("php_fastcgi")) && Mentions(one, names);

        string address = site.Name.TrimEnd(',');
        bool isPlain = address.StartsWith("http://", StringComparison.Ordinal) || address.StartsWith(':') || PortIn([address]) == HttpPort;
        int port = PortIn([address]) ?? (isPlain ? HttpPort : HttpsPort);
        foreach (Directive block in site.Descendants())
        {
            foreach (Directive pass in block.Children.Where(IsPass))
            {
                string path = PathIn([.. pass.Values, .. block.Values]);
                yield return new ProxiedPage(HostAmong([address]), port, IsSecure: !isPlain, path);
            }
        }
    }

    /// <summary>True if the directive, or one in its block, has one of the names as the host of a value.</summary>
    private static bool Mentions(Directive directive, IReadOnlySet<string> names) =>
        directive.Descendants().Where(one => !one.Is("upstream")).SelectMany(one => one.Values).Select(HostIn).Any(names.Contains);

    private static string HostIn(string address) => address.Split("://")[^1].Split(':', '/', '$')[0].ToLowerInvariant();

    private static string HostAmong(IEnumerable<string> addresses) =>
        addresses.Select(address => HostIn(address).Replace("*", "www", StringComparison.Ordinal).TrimStart('.'))
            .FirstOrDefault(host => host != "_" && Uri.CheckHostName(host) != UriHostNameType.Unknown) ?? AnyHost;

    private static string PathIn(string[] values)
    {
        string? path = values is ["~" or "~*", ..] ? null : values.FirstOrDefault(value => value.StartsWith('/'))?.TrimEnd('*');
        return path is not null && Uri.IsWellFormedUriString(path, UriKind.Relative) ? path : "/";
    }

    private static int? PortIn(string[] values) =>
        values is [var address, ..] && ushort.TryParse(address.Split(':')[^1], out ushort port) ? port : null;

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
            bool isBraceNext = token == "\n" && tokens.TryPeek(out string? next) && next == "{";
            if (isBraceNext) continue;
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
