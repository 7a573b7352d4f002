using System.Net.NetworkInformation;
using FsCheck;
using FsCheck.Fluent;
using Hive.Network.Tests.Ingresses;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers;

/// <summary>Sends the same requests through Hive's proxy, nginx and Traefik. Where both peers agree, Hive agrees or has a reason.</summary>
public sealed class ProxyTests : IAsyncLifetime
{
    private const int Generated = 1000;

    /// <summary>Each proxy chooses these for its own connections.</summary>
    private static readonly string[] OfOneHop =
    [
        "date", "connection", "content-length", "transfer-encoding",
        "pod connection", "pod content-length", "pod transfer-encoding", "pod expect",
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hive-proxies-");
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(2);
    private readonly List<Running> _peers = [];
    private ExchangePlayer _player = null!;

    public async Task InitializeAsync()
    {
        _player = await ExchangePlayer.StartAsync();
        StartNginx(_ports[0]);
        StartTraefik(_ports[1]);
        foreach (int port in _ports)
        {
            await Poll.UntilAsync(
                async () => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(listener => listener.Port == port)
                    && (await _player.PlayAsync(Exchange.Table[0], port))["status"] == "200",
                "a peer serves");
        }
    }

    public async Task DisposeAsync()
    {
        foreach (Running peer in _peers) await peer.DisposeAsync();
        await _player.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public Task Table_differs_from_both_peers_only_with_a_reason() => CompareAsync(Exchange.Table);

    [Fact]
    public Task Generated_exchanges_agree_with_both_peers() => CompareAsync(Exchanges().Sample(Generated, new Rnd(1), 10));

    private static Gen<Exchange> Exchanges() =>
        from method in Gen.Elements("GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "HEAD", "REPORT")
        from path in Some("a", "/", "B", "%2F", "%20", "%C3%BC", "%25", ";x=1", ":", "@", "+", "~", "a.b", "(", "*", ",", "[", "|", "\"")
        from query in Some("?", "a=b", "&", "=", "%26", "+", "/", "[]", "{}", "^", "%C3%BC")
        from asked in Lines(
            "Accept: a/b;q=0.5,*/*", "Accept-Encoding: br", "Authorization: Bearer a  b", "Cookie: a=b;c=\"d\"", "Origin: null",
            "User-Agent: a (b) c/", "If-Modified-Since: never", "Content-Type: odd", "Range: bytes=1-", "Referer: /a b", "Via: 1.1 x",
            "Cache-Control: no-cache,,", "X-A: \u00ff", "Content-Encoding: gzip", "Priority: u=1", "Upgrade-Insecure-Requests: 1")
        from upload in Body()
        from status in Gen.Elements(200, 201, 202, 204, 207, 301, 304, 307, 400, 401, 404, 418, 429, 500, 503)
        from answered in Lines(
            "Set-Cookie: a=b; Path=/", "Set-Cookie: c=d", "Expires: -1", "ETag: unquoted", "Vary: a,b", "Location: /\u00c3\u00bc", "X-B:",
            "WWW-Authenticate: Basic realm=\"a, b\"", "Alt-Svc: h3=\":443\"", "Strict-Transport-Security: max-age=1", "Retry-After: soon",
            "Content-Disposition: attachment; filename=a b", "Content-Type: text/html;charset=x", "Allow: GET", "Link: </a>; rel=b")
        from download in Body()
        let target = $"/{path}{(query == "" ? "" : "?")}{query}"
        select new Exchange(
            $"{method} {target} with {status}", $"{method} {target} HTTP/1.1\r\n{asked}{upload}",
            $"HTTP/1.1 {status} Phrase\r\n{answered}{download}");

    private static Gen<string> Some(params string[] parts) => Gen.Elements(parts).ArrayOf().Select(string.Concat);

    private static Gen<string> Lines(params string[] headers) =>
        Gen.SubListOf(headers).Select(lines => string.Concat(lines.Select(line => line + "\r\n")));

    private static Gen<string> Body() => Gen.Elements(
        "\r\n", "Content-Length: 0\r\n\r\n", "Content-Length: 3\r\n\r\na\0\u00ff", "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n2\r\nbc\r\n0\r\n\r\n");

    private async Task CompareAsync(IEnumerable<Exchange> exchanges)
    {
        var wrong = new List<string>();
        foreach (Exchange exchange in exchanges)
        {
            Dictionary<string, string> hive = await _player.PlayAsync(exchange, _player.HivePort);
            Dictionary<string, string> nginx = await _player.PlayAsync(exchange, _ports[0]);
            Dictionary<string, string> traefik = await _player.PlayAsync(exchange, _ports[1]);
            bool areComparable = hive["status"] == nginx["status"] && hive["status"] == traefik["status"];
            IEnumerable<string> facts = areComparable ? hive.Keys.Union(nginx.Keys).Except(OfOneHop) : ["status"];
            string[] differences =
            [
                .. from fact in facts
                   let peers = nginx.GetValueOrDefault(fact, "-")
                   let own = hive.GetValueOrDefault(fact, "-")
                   where peers == traefik.GetValueOrDefault(fact, "-") && peers != own
                   select $"{exchange.Name}: {fact} is \"{own}\", and both peers have \"{peers}\"",
            ];
            bool arrivesAsAtOnePeer = hive["arrivals"] == nginx["arrivals"] || hive["arrivals"] == traefik["arrivals"];
            if (exchange.Failures.Length > 0 && !arrivesAsAtOnePeer) wrong.Add($"{exchange.Name}: it arrives {hive["arrivals"]} times");
            if (exchange.Reason is null) wrong.AddRange(differences);
            else if (differences.Length == 0) wrong.Add($"{exchange.Name}: it needs no reason");
        }
        Assert.True(wrong.Count == 0, $"{wrong.Count} differences:\n{string.Join('\n', wrong.Take(40))}");
    }

    /// <summary>It has the settings of ingress-nginx.</summary>
    private void StartNginx(int port) => Start("nginx", "-e", "stderr", "-c", Write("nginx.conf", $$"""
        daemon off; master_process off; pid {{_folder}}/nginx.pid; error_log stderr emerg;
        events { }
        http {
          access_log off;
          map $http_upgrade $connection_upgrade { default upgrade; '' ''; }
          upstream pods { server {{_player.Pods[0]}} max_fails=0; server {{_player.Pods[1]}} max_fails=0; }
          proxy_next_upstream error timeout; proxy_next_upstream_tries 3;
          server {
            listen 127.0.0.1:{{port}};
            location / {
              proxy_pass http://pods; proxy_http_version 1.1; proxy_buffering off; proxy_redirect off;
              proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $connection_upgrade; proxy_set_header Host $http_host;
              proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Real-IP $remote_addr;
              proxy_set_header X-Forwarded-Host $http_host; proxy_set_header X-Forwarded-Port $server_port;
              proxy_set_header X-Forwarded-Proto $scheme; proxy_set_header X-Forwarded-Scheme $scheme; proxy_set_header X-Scheme $scheme;
            }
          }
        }
        """));

    private void StartTraefik(int port)
    {
        string routes = Write("routes.yaml", $$"""
            http:
              routers: {all: {rule: 'PathPrefix(`/`)', service: pod} }
              services: {pod: {loadBalancer: {servers: [{url: 'http://{{_player.Pods[0]}}'}, {url: 'http://{{_player.Pods[1]}}'}]} } }
            """);
        Start("traefik", "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--log.level=FATAL",
            $"--entryPoints.web.address=127.0.0.1:{port}", $"--providers.file.filename={routes}");
    }

    private void Start(string program, params string[] words) => _peers.Add(new Running(Tool.Start(program, words)));

    private string Write(string name, string text)
    {
        string path = Path.Combine(_folder.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}
