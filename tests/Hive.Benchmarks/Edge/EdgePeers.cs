using Hive.TestKit;

namespace Hive.Benchmarks.Edge;

/// <summary>Starts the peers of the Ingress and of DNS, set up as clusters usually have them.</summary>
internal static class EdgePeers
{
    /// <summary>It sets the same headers as Hive, and has buffers of the same size.</summary>
    public static Task<EdgeServer> StartNginxAsync(EdgeSite site) => EdgeSite.UntilServesAsync(new("nginx",
        site.StartNginx("proxy", "auto", $$"""
            upstream pods { server {{EdgeSite.Backend}}:{{EdgeSite.BackendPort}}; keepalive 320; keepalive_requests 100000000; }
            server {
              listen 127.0.0.1:8081 reuseport; listen 127.0.0.1:8441 ssl reuseport;
              ssl_certificate {{site.PathOf("tls.crt")}}; ssl_certificate_key {{site.PathOf("tls.key")}};
              ssl_protocols TLSv1.2 TLSv1.3; ssl_session_cache shared:tls:10m;
              location / {
                proxy_pass http://pods; proxy_http_version 1.1; proxy_buffering off; proxy_buffer_size 64k; proxy_buffers 4 64k;
                proxy_set_header Connection ""; proxy_set_header Host $http_host;
                proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Real-IP $remote_addr;
                proxy_set_header X-Forwarded-Host $http_host; proxy_set_header X-Forwarded-Port $server_port;
                proxy_set_header X-Forwarded-Proto $scheme; proxy_set_header X-Forwarded-Scheme $scheme; proxy_set_header X-Scheme $scheme;
              }
            }
            """), 8081, 8441));

    public static Task<EdgeServer> StartTraefikAsync(EdgeSite site)
    {
        string routes = site.Write("routes.yaml", $$"""
            http:
              routers:
                plain: {rule: 'PathPrefix(`/`)', service: pods, entryPoints: [plain]}
                secure: {rule: 'PathPrefix(`/`)', service: pods, entryPoints: [secure], tls: {} }
              services:
                pods: {loadBalancer: {servers: [{url: 'http://{{EdgeSite.Backend}}:{{EdgeSite.BackendPort}}'}]} }
            tls:
              stores:
                default: {defaultCertificate: {certFile: {{site.PathOf("tls.crt")}}, keyFile: {{site.PathOf("tls.key")}} } }
            """);
        Running traefik = site.Start("traefik", "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
            "--entryPoints.plain.address=127.0.0.1:8082", "--entryPoints.secure.address=127.0.0.1:8442",
            $"--providers.file.filename={routes}");
        return EdgeSite.UntilServesAsync(new("Traefik", traefik.Process.Id, 8082, 8442));
    }

    /// <summary>It reads the same Services from the queen, and has its cache on.</summary>
    public static async Task<EdgeServer> StartCoreDnsAsync(EdgeSite site)
    {
        Running core = site.Start("coredns", "-conf", site.Write("Corefile", $$"""
            .:10054 {
              bind {{site.Dns.Address}}
              kubernetes cluster.local {
                kubeconfig {{site.Cluster.Kubeconfig}}
              }
              cache 30
            }
            """));
        await core.UntilAsync(lines => lines.Any(line => line.StartsWith("CoreDNS-", StringComparison.Ordinal)));
        return new("CoreDNS", core.Process.Id, 10_054, Address: site.Dns.Address);
    }
}
