using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Certificates;

/// <summary>The settings that <c>hive why</c> advises for an Ingress without a certificate, with Debian's pebble and BIND.</summary>
public sealed class AcmeRemedyTests
{
    private const string Node = "127.0.80.1", Host = "www.shop.test", Issuer = "cert-manager.io/cluster-issuer";

    [Fact]
    public async Task Printed_settings_get_a_certificate_without_cert_manager_and_give_a_held_host_to_another_namespace()
    {
        Needs.Root();
        Needs.Installed("pebble", "named");
        var drone = new JsonObject { ["name"] = "drone-1", ["listen"] = $"{Node}:{FreePorts.Take(1)[0]}", ["runtime"] = "process" };
        var settings = new JsonObject { ["drones"] = new JsonArray(drone) };
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, settings, queens: 1, drones: 0);
        await using Running dns = NameServer.Start(cluster.Folder, [(Host, Node)]);
        await using var authority = new Pebble(cluster, lifeSeconds: 86_400);
        await dns.UntilAsync(lines => lines.Any(line => line.EndsWith(" running", StringComparison.Ordinal)));
        await StartAsync(cluster, authority);

        await MissingCertManagerAsync(cluster);
        await HeldHostAsync(cluster);
    }

    private static async Task MissingCertManagerAsync(TestCluster cluster)
    {
        await CreateSiteAsync(cluster, "default", "first-site", annotations: $"{Issuer}: letsencrypt");
        string remedy = await cluster.UntilAdvisedAsync("ingress-certificate", "cert-manager, which is not installed");

        (await cluster.KubectlAsync("annotate", "ingress/first-site", $"{Issuer}-")).Must();
        await PrintedCommand.RunAsync(cluster, PrintedCommand.Find(remedy, "hive config set"));

        await UntilServedAsync(cluster, "default", "first-site");
    }

    private static async Task HeldHostAsync(TestCluster cluster)
    {
        (await cluster.KubectlAsync("create", "namespace", "shop")).Must();
        await cluster.Client.UntilNamespaceIsFilledAsync("shop");
        await CreateSiteAsync(cluster, "shop", "second-site");
        JsonNode diagnosis = await cluster.UntilDiagnosedAsync("certificate-waits", $"namespace default holds {Host}");

        JsonArray advice = diagnosis["evidence"]!.AsArray();
        await PrintedCommand.RunAsync(cluster, $"{advice[1]}".Split("to give it to shop: ")[1]);
        Assert.StartsWith("also remove it from the routes of default", $"{advice[2]}", StringComparison.Ordinal);
        (await cluster.KubectlAsync("delete", "ingress/first-site")).Must();

        await UntilServedAsync(cluster, "shop", "second-site");
    }

    /// <summary>Waits until the site's pod answers with a certificate from pebble, and its Ingress has no trouble.</summary>
    private static async Task UntilServedAsync(TestCluster cluster, string space, string site)
    {
        SocketsHttpHandler handler = Probe.Handler();
        handler.PooledConnectionLifetime = TimeSpan.Zero;
        handler.SslOptions.RemoteCertificateValidationCallback =
            (_, shown, _, _) => shown is not null && shown.Issuer.Contains("Pebble", StringComparison.Ordinal);
        bool IsOfSite(JsonNode? diagnosis) => $"{diagnosis!["object"]!["name"]}" == site;

        await cluster.Client.UntilSaysAsync($"/api/v1/namespaces/{space}/secrets/{site}", "tls.crt");
        await Probe.UntilAsync($"https://{Node}/", page => page.Contains(site, StringComparison.Ordinal), handler: handler, host: Host);
        await cluster.Client.UntilAsync("/hive/v1/why", why => !why["diagnoses"]!.AsArray().Any(IsOfSite), $"{site} is mended");
    }

    private static async Task StartAsync(TestCluster cluster, Pebble authority)
    {
        NameServer.StartQueen(cluster, "queen-1");
        await cluster.UntilServingAsync("queen-1");
        await cluster.Client.SetNodeTimeoutAsync(ClusterApi.LongNodeTimeout);
        cluster.Start("drone-1");
        await cluster.UntilReadyAsync("drone-1");
        await cluster.Client.UntilNamespaceIsFilledAsync("default");
        (await authority.RootAsync()).Dispose();
        await CreateAsync(cluster, "kube-system", $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: hive-acme}
            stringData: {eab-key-id: {{Pebble.AccountId}}, eab-hmac-key: {{Pebble.AccountKey}} }
            """);
        (await cluster.HiveAsync("config", "set", "acmeDirectory", authority.Directory)).Must();
        (await cluster.HiveAsync("config", "set", "acmeAuthority", await File.ReadAllTextAsync($"{cluster.Pki}/ca.crt"))).Must();
    }

    private static Task CreateSiteAsync(TestCluster cluster, string space, string name, string annotations = "") =>
        CreateAsync(cluster, space, $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}}, labels: {app: web} }
            spec: {terminationGracePeriodSeconds: 1, containers: [{name: web, image: "hive.io/sample-web:1"}]}
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: web}
            spec: {selector: {app: web}, ports: [{port: 8080}]}
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: {{name}}, annotations: { {{annotations}} } }
            spec:
              ingressClassName: hive
              tls: [{hosts: [{{Host}}], secretName: {{name}} }]
              rules:
                - host: {{Host}}
                  http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 8080} } } }]}
            """);

    private static async Task CreateAsync(TestCluster cluster, string space, string objects) =>
        (await cluster.KubectlOfAsync("kubectl", objects, "create", "-n", space, "--validate=false", "-f", "-")).Must();
}
