using Hive.TestKit;

namespace Hive.EndToEnd.Composing.Lives;

/// <summary>The files of the project as its owner changes them, and the answers that its visitor must get.</summary>
internal sealed class SiteProject(string folder, string registry)
{
    public const int WebPort = 8081, ReaderPort = 8082, ProxyPort = 8083;

    /// <summary>It stands in a command and in a health check, and has characters that a shell or a node might replace.</summary>
    public const string Password = "se$$ame $(HOME)";

    /// <summary>More than a Secret takes.</summary>
    private const int PhotoBytes = 200_000;

    private const string NoAddition = "services: {}";

    private const string NginxSettings = """
        daemon off;
        user site;
        pid /tmp/nginx.pid;
        events {}
        http {
          upstream backend { server php:9000; }
          server {
            root /www;
            location /state {
              fastcgi_param SCRIPT_FILENAME /app/state.php;
              fastcgi_param REQUEST_METHOD $request_method;
              fastcgi_connect_timeout 3s;
              fastcgi_pass backend;
            }
          }
          server { server_name notes.test; location ~ ^/(note|starts)$ { proxy_connect_timeout 3s; proxy_pass http://notes:7000; } }
        }
        """;

    /// <summary>A second project, whose nginx reaches the site through a shared network.</summary>
    private const string ProxyFile = """
        name: proxy
        services:
          front:
            image: REGISTRY/programs:1
            command: [nginx, -c, /settings/nginx.conf]
            restart: unless-stopped
            ports: ["8083:80"]
            volumes: ["./settings:/settings:ro"]
            networks: [edge]
        networks: {edge: {external: true}}
        """;

    private const string SharedNetwork = "{services: {web: {networks: [default, edge]}}, networks: {edge: {external: true}}}";

    /// <summary>Visitors reach the service <c>notes</c> only by this name, which is not the first one of either nginx.</summary>
    public const string NotesHost = "notes.test";

    private const string ProxySettings = """
        daemon off;
        user site;
        pid /tmp/nginx.pid;
        events {}
        http {
          proxy_connect_timeout 3s;
          server { location / { proxy_pass http://web; } }
          server { server_name notes.test; location / { proxy_pass http://notes:7000; } }
        }
        """;

    public static string Sources { get; } = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Composing", "Lives");

    public string Folder => folder;

    public string ProxyFolder => Path.Combine(folder, "..", "proxy");

    /// <summary>True if the site is on the shared network.</summary>
    public bool IsShared { get; set; }

    /// <summary>True if the project <c>proxy</c> runs.</summary>
    public bool HasProxy { get; set; }

    /// <summary>The number of the backend's replicas.</summary>
    public int Replicas { get; set; } = 1;

    /// <summary>Further keys of the service <c>notes</c>. Null if the project lacks the service.</summary>
    public string? NotesKeys { get; set; } = "";

    /// <summary>The proxies expect 7000.</summary>
    public int NotesPort { get; set; } = 7000;

    public int Note { get; set; } = 1;

    public bool PullsAlways { get; set; }

    /// <summary>The tag of the backend's image.</summary>
    public int Tag { get; set; } = 1;

    /// <summary>The version in the backend's image.</summary>
    public int Image { get; set; } = 1;

    public int Variable { get; set; } = 1;

    public int Page { get; set; } = 1;

    public bool HasPhoto { get; set; }

    /// <summary>The name of a service that writes a volume, which the service <c>reader</c> serves. Null if both are absent.</summary>
    public string? Writer { get; set; }

    /// <summary>Each addition of the writer and the reader has volumes of its own.</summary>
    public int Additions { get; set; }

    /// <summary>True if the database and the reader have a common volume.</summary>
    public bool SharesDumps { get; set; }

    /// <summary>True if the project has the service <c>seed</c>, which adds a row and ends.</summary>
    public bool HasSeed { get; set; }

    public int Orders { get; set; }

    /// <summary>How often the service <c>seed</c> has run. Each start of the project runs it once.</summary>
    public int Runs { get; set; }

    /// <summary>The part of <see cref="State"/> that must be right as soon as a command has said "Ready.".</summary>
    public string StateWithoutRuns => $"image {Image}, variable {Variable}, cache +OK, orders {Orders} and {Orders}";

    public string State => $"{StateWithoutRuns}, runs {Runs}";

    /// <summary>The files that the visitor must get, by port and path.</summary>
    public IEnumerable<(string Place, string Text)> Files()
    {
        yield return ($"{WebPort}/index.html", $"page {Page}");
        if (HasProxy) yield return ($"{ProxyPort}/index.html", $"page {Page}");
        if (Writer is null) yield break;
        yield return ($"{ReaderPort}/shared/first", "writer");
        yield return ($"{ReaderPort}/copied/note", "copied");
    }

    public void Save()
    {
        Write("compose.yaml", File.ReadAllText(Path.Combine(Sources, "compose.yaml")));
        string[] additions =
        [
            Writer is null ? NoAddition : DescribeWriterAndReader(),
            IsShared ? SharedNetwork : NoAddition,
            NotesKeys is null ? NoAddition : DescribeNotes(),
        ];
        Write("compose.override.yaml", string.Join("\n---\n", additions));
        Write(".env", $"""
            COMPOSE_PROFILES={(HasSeed ? "seeded" : "")}
            REGISTRY={registry}
            TAG={Tag}
            VARIABLE={Variable}
            REPLICAS={Replicas}
            PULL_POLICY={(PullsAlways ? "always" : "missing")}
            CACHE_PASSWORD='{Password}'
            CACHE_WORD='{Password}'
            """);
        Write("../proxy/compose.yaml", ProxyFile.Replace("REGISTRY", registry, StringComparison.Ordinal));
        Write("../proxy/settings/nginx.conf", ProxySettings);
        Write("settings/nginx.conf", NginxSettings);
        Write("site/index.html", $"page {Page}");
        if (HasPhoto) Write("site/photo", new string('x', PhotoBytes));
        if (Writer is not null) Write($"files-{Additions}/note", "copied");
    }

    /// <summary>
    /// The service has no published port and no health check. Each start adds a sign to a file, and needs
    /// an empty tmpfs.
    /// </summary>
    private string DescribeNotes() => $$"""
        services:
          web: {depends_on: [notes]}
          notes:
            image: ${REGISTRY}/programs:1
            command:
              - sh
              - -ec
              - mkdir /run/lock; echo {{Note}} >/tmp/note; echo -n + >>/tmp/starts; httpd -f -h /tmp -p {{NotesPort}}; exit 1
            tmpfs: [/run]
            stop_signal: SIGKILL
            restart: always
            networks: [default{{(IsShared ? ", edge" : "")}}]
            {{NotesKeys}}
        """;

    /// <summary>The writer keeps the first name that it had, so a renamed one shows whether the volume has stayed.</summary>
    private string DescribeWriterAndReader()
    {
        string shared = $"shared-{Additions}", dumps = $"dumps-{Additions}";
        string dumpsMount = SharesDumps ? $"{dumps}:/dumps" : "";
        return $$"""
            services:
              {{Writer}}:
                image: ${REGISTRY}/programs:1
                command: [sh, -c, "[ -e /shared/first ] || echo {{Writer}} >/shared/first; sync; exec sleep 86400"]
                stop_signal: SIGKILL
                volumes: ["{{shared}}:/shared"]
              reader:
                image: ${REGISTRY}/programs:1
                command: httpd -f -p 8000 -h /srv
                stop_signal: SIGKILL
                ports: ["{{ReaderPort}}:8000"]
                depends_on: [{{Writer}}]
                volumes: ["{{shared}}:/srv/shared", "./files-{{Additions}}:/srv/copied", {{dumpsMount}}]
              db:
                volumes: [{{dumpsMount}}]
            volumes: { {{shared}}: , {{dumps}}: }
            """;
    }

    private void Write(string name, string text)
    {
        string path = Path.Combine(folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
