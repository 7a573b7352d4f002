using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>The credentials of a drone give access only to what its pods need.</summary>
public sealed class NodeRestrictionTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Pods = "/api/v1/namespaces/default/pods";
    private const string Containers = """
        "containers":[{"name":"c","image":"i"}]
        """;

    private async Task<(HttpClient Drone, string Uid)> RegisterAsync(string node, string more = "")
    {
        HttpClient drone = api.Client(api.Authority.Issue($"system:node:{node}", "system:nodes"));
        JsonNode made = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/api/v1/nodes",
            $$$"""{"metadata":{"name":"{{{node}}}"{{{more}}}}}""", HttpStatusCode.Created);
        return (drone, (string)made["metadata"]!["uid"]!);
    }

    private static string Mirror(string name, string node, string uid, string spec) => $$$"""
        {"metadata":{"name":"{{{name}}}","annotations":{"kubernetes.io/config.mirror":"h"},
        "ownerReferences":[{"apiVersion":"v1","kind":"Node","name":"{{{node}}}","uid":"{{{uid}}}","controller":true}]},"spec":{"nodeName":"{{{node}}}",{{{spec}}}}}
        """;

    private static async Task<string> RefusalAsync(
        HttpClient drone, HttpMethod method, string path, string body, string type = "application/json") =>
        (string)(await ApiFixture.SendAsync(drone, method, path, body, HttpStatusCode.Forbidden, type))["message"]!;

    [Fact]
    public async Task Drone_cannot_read_a_secret_through_a_pod_that_it_creates()
    {
        (HttpClient drone, string uid) = await RegisterAsync("thief");
        await api.PostAsync("/api/v1/namespaces/default/secrets", """{"metadata":{"name":"wanted"},"data":{"k":"dg=="}}""");
        const string volume = """
            "containers":[{"name":"c","image":"i"}],"volumes":[{"name":"v","secret":{"secretName":"wanted"}}]
            """;
        string plain = await RefusalAsync(drone, HttpMethod.Post, Pods,
            $$$"""{"metadata":{"name":"p"},"spec":{"nodeName":"thief",{{{volume}}}}}""");
        Assert.EndsWith("pod does not have \"kubernetes.io/config.mirror\" annotation, node \"thief\" can only create mirror pods", plain,
            StringComparison.Ordinal);
        string mirror = await RefusalAsync(drone, HttpMethod.Post, Pods, Mirror("p", "thief", uid, volume));
        Assert.EndsWith("node \"thief\" can not create pods that reference secrets", mirror, StringComparison.Ordinal);
        await ApiFixture.SendAsync(drone, HttpMethod.Get, "/api/v1/namespaces/default/secrets/wanted", null, HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Drone_reads_only_the_namespaces_of_its_pods()
    {
        const string Spaces = "/api/v1/namespaces";
        (HttpClient drone, _) = await RegisterAsync("tenant");
        await ApiFixture.SendAsync(drone, HttpMethod.Get, $"{Spaces}/default", null, HttpStatusCode.Forbidden);

        await api.PostAsync(Pods, $$$"""{"metadata":{"name":"tenant"},"spec":{"nodeName":"tenant",{{{Containers}}}}}""");

        await ApiFixture.SendAsync(drone, HttpMethod.Get, $"{Spaces}/default", null, HttpStatusCode.OK);
        await ApiFixture.SendAsync(drone, HttpMethod.Get, $"{Spaces}/kube-system", null, HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(drone, HttpMethod.Get, Spaces, null, HttpStatusCode.Forbidden);
    }

    [Theory]
    [InlineData("secrets",
        """ "containers":[{"name":"c","image":"i","env":[{"name":"E","valueFrom":{"secretKeyRef":{"name":"s","key":"k"}}}]}] """)]
    [InlineData("secrets",
        """ "containers":[{"name":"c","image":"i"}],"initContainers":[{"name":"d","image":"i","envFrom":[{"secretRef":{"name":"s"}}]}] """)]
    [InlineData("secrets", """ "containers":[{"name":"c","image":"i"}],"imagePullSecrets":[{"name":"s"}] """)]
    [InlineData("secrets",
        """ "containers":[{"name":"c","image":"i"}],"volumes":[{"name":"v","projected":{"sources":[{"secret":{"name":"s"}}]}}] """)]
    [InlineData("configmaps", """ "containers":[{"name":"c","image":"i"}],"volumes":[{"name":"v","configMap":{"name":"s"}}] """)]
    [InlineData("persistentvolumeclaims",
        """ "containers":[{"name":"c","image":"i"}],"volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"s"}}] """)]
    [InlineData("a service account", """ "containers":[{"name":"c","image":"i"}],"serviceAccountName":"default" """)]
    [InlineData("a service account",
        """ "containers":[{"name":"c","image":"i"}],"volumes":[{"name":"v","projected":{"sources":[{"serviceAccountToken":{"path":"t"}}]}}] """)]
    public async Task Mirror_pod_cannot_refer_to_other_objects(string kind, string spec)
    {
        HttpClient drone = api.Client(api.Authority.Issue("system:node:mirrors", "system:nodes"));
        JsonNode? known = (await api.GetAsync("/api/v1/nodes"))["items"]!.AsArray()
            .FirstOrDefault(n => (string?)n!["metadata"]!["name"] == "mirrors");
        string uid = known is null ? (await RegisterAsync("mirrors")).Uid : (string)known["metadata"]!["uid"]!;
        string error = await RefusalAsync(drone, HttpMethod.Post, Pods, Mirror("m", "mirrors", uid, spec));
        Assert.EndsWith($"node \"mirrors\" can not create pods that reference {kind}", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Mirror_pod_of_a_drones_own_manifest_is_created_without_a_service_account()
    {
        (HttpClient drone, string uid) = await RegisterAsync("static");
        JsonNode pod = await ApiFixture.SendAsync(drone, HttpMethod.Post, Pods, Mirror("web-static", "static", uid, Containers),
            HttpStatusCode.Created);
        Assert.Null(pod["spec"]!["serviceAccountName"]);
        string elsewhere = await RefusalAsync(drone, HttpMethod.Post, Pods, Mirror("web-other", "static", uid, Containers)
            .Replace("\"nodeName\":\"static\"", "\"nodeName\":\"other\"", StringComparison.Ordinal));
        Assert.EndsWith("node \"static\" can only create pods with spec.nodeName set to itself", elsewhere, StringComparison.Ordinal);
        string stranger = await RefusalAsync(drone, HttpMethod.Post, Pods, Mirror("web-third", "static", "another-uid", Containers));
        Assert.Contains("UID mismatch", stranger, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Drone_cannot_change_protected_labels_and_taints_of_its_node()
    {
        const string merge = "application/merge-patch+json";
        (HttpClient drone, _) = await RegisterAsync("labelled", ""","labels":{"kubernetes.io/hostname":"labelled","rack":"7"}""");
        await api.PatchAsync("/api/v1/nodes/labelled",
            """{"metadata":{"labels":{"node-restriction.kubernetes.io/tier":"low"}},"spec":{"taints":[{"key":"quarantine","effect":"NoSchedule"}]}}""");
        string tier = await RefusalAsync(drone, HttpMethod.Patch, "/api/v1/nodes/labelled",
            """{"metadata":{"labels":{"node-restriction.kubernetes.io/tier":"high"}}}""", merge);
        Assert.EndsWith("is not allowed to modify labels: node-restriction.kubernetes.io/tier", tier, StringComparison.Ordinal);
        string role = await RefusalAsync(drone, HttpMethod.Patch, "/api/v1/nodes/labelled",
            """{"metadata":{"labels":{"node-role.kubernetes.io/control-plane":""}}}""", merge);
        Assert.EndsWith("is not allowed to modify labels: node-role.kubernetes.io/control-plane", role, StringComparison.Ordinal);
        string taints = await RefusalAsync(drone, HttpMethod.Patch, "/api/v1/nodes/labelled", """{"spec":{"taints":null}}""", merge);
        Assert.EndsWith("node \"labelled\" is not allowed to modify taints", taints, StringComparison.Ordinal);
        await ApiFixture.SendAsync(drone, HttpMethod.Patch, "/api/v1/nodes/labelled",
            """{"metadata":{"labels":{"rack":"8","topology.kubernetes.io/zone":"z1"}}}""", type: merge);
        string born = await RefusalAsync(api.Client(api.Authority.Issue("system:node:newborn", "system:nodes")),
            HttpMethod.Post, "/api/v1/nodes",
            """{"metadata":{"name":"newborn","labels":{"node-restriction.kubernetes.io/tier":"high"}}}""");
        Assert.EndsWith("node \"newborn\" is not allowed to set the following labels: node-restriction.kubernetes.io/tier", born,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Drone_gets_tokens_only_for_its_own_pods_and_for_at_most_two_days()
    {
        (HttpClient drone, _) = await RegisterAsync("tokens");
        const string account = "/api/v1/namespaces/default/serviceaccounts/worker";
        await api.PostAsync("/api/v1/namespaces/default/serviceaccounts", """{"metadata":{"name":"worker"}}""");
        string Pod(string name, string node) =>
            $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"nodeName":"{{{node}}}","serviceAccountName":"worker",{{{Containers}}}}}""";
        string here = (string)(await api.PostAsync(Pods, Pod("token-here", "tokens")))["metadata"]!["uid"]!;
        string there = (string)(await api.PostAsync(Pods, Pod("token-there", "elsewhere")))["metadata"]!["uid"]!;
        static string Ask(string name, string uid) =>
            $$$$"""{"spec":{"expirationSeconds":31536000,"boundObjectRef":{"apiVersion":"v1","kind":"Pod","name":"{{{{name}}}}","uid":"{{{{uid}}}}"}}}""";

        Assert.EndsWith("node requested token not bound to a pod", await RefusalAsync(drone, HttpMethod.Post, account + "/token", "{}"),
            StringComparison.Ordinal);
        Assert.EndsWith("node requested token with a pod binding without a uid",
            await RefusalAsync(drone, HttpMethod.Post, account + "/token", Ask("token-here", "")), StringComparison.Ordinal);
        Assert.EndsWith("node requested token bound to a pod scheduled on a different node",
            await RefusalAsync(drone, HttpMethod.Post, account + "/token", Ask("token-there", there)), StringComparison.Ordinal);
        JsonNode given = await ApiFixture.SendAsync(drone, HttpMethod.Post, account + "/token", Ask("token-here", here),
            HttpStatusCode.Created);
        Assert.Equal(172_800, (int)given["spec"]!["expirationSeconds"]!);
    }

    [Theory]
    [InlineData(3607, "[]", 31_536_000)]
    [InlineData(3600, "[]", 3600)]
    [InlineData(3607, """["vault"]""", 3607)]
    public async Task Default_token_of_a_pod_outlives_its_stated_end(int seconds, string audiences, int life)
    {
        string name = $"life-{seconds}-{life}";
        await api.PostAsync("/api/v1/namespaces/default/serviceaccounts", $$$"""{"metadata":{"name":"{{{name}}}"}}""");
        await api.PostAsync(Pods, $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"serviceAccountName":"{{{name}}}",{{{Containers}}}}}""");

        JsonNode given = await api.PostAsync($"/api/v1/namespaces/default/serviceaccounts/{name}/token", $$$"""
            {"spec":{"boundObjectRef":{"apiVersion":"v1","kind":"Pod","name":"{{{name}}}"},
            "expirationSeconds":{{{seconds}}},"audiences":{{{audiences}}} }}
            """);

        JsonNode claims = JsonNode.Parse(System.Buffers.Text.Base64Url.DecodeFromChars($"{given["status"]!["token"]}".Split('.')[1]))!;
        Assert.Equal(life, (long)claims["exp"]! - (long)claims["iat"]!);
        Assert.Equal(seconds, ((DateTimeOffset)given["status"]!["expirationTimestamp"]!).ToUnixTimeSeconds() - (long)claims["iat"]!);
    }

    [Theory]
    [InlineData("users-a", "users-a", "hive", HttpStatusCode.OK)]
    [InlineData("users-b", "default/users-b", "hive", HttpStatusCode.OK)]
    [InlineData("users-c", "kube-system/users-c", "hive", HttpStatusCode.Forbidden)]
    [InlineData("users-d", "users-d", "nginx", HttpStatusCode.Forbidden)]
    public async Task Drone_can_read_the_passwords_of_an_ingress_that_it_serves(string name, string written, string of, HttpStatusCode code)
    {
        (HttpClient drone, _) = await RegisterAsync(name);
        await api.PostAsync("/apis/networking.k8s.io/v1/namespaces/default/ingresses", $$$"""
            {"metadata":{"name":"{{{name}}}","annotations":{"nginx.ingress.kubernetes.io/auth-type":"basic",
              "nginx.ingress.kubernetes.io/auth-secret":"{{{written}}}"}},
             "spec":{"ingressClassName":"{{{of}}}","defaultBackend":{"service":{"name":"web","port":{"number":80} } } } }
            """);

        string query = $"secrets?fieldSelector=metadata.name%3D{name}";
        await ApiFixture.SendAsync(drone, HttpMethod.Get, $"/api/v1/namespaces/default/{query}", null, code);
        await ApiFixture.SendAsync(drone, HttpMethod.Get, $"/api/v1/namespaces/kube-system/{query}", null, HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Drone_can_read_secrets_of_ingresses_only_in_the_namespace_of_the_ingress()
    {
        (HttpClient drone, _) = await RegisterAsync("proxy");
        await api.PostAsync("/api/v1/namespaces/default/secrets", """{"metadata":{"name":"site"},"data":{"tls.crt":"dg=="}}""");
        await api.PostAsync("/api/v1/namespaces/kube-system/secrets", """{"metadata":{"name":"site"},"data":{"k":"dg=="}}""");
        const string followed = "/api/v1/namespaces/default/secrets?fieldSelector=metadata.name%3Dsite";
        await ApiFixture.SendAsync(drone, HttpMethod.Get, followed, null, HttpStatusCode.Forbidden);

        await api.PostAsync("/apis/networking.k8s.io/v1/namespaces/default/ingresses", """
            {"metadata":{"name":"site"},"spec":{"ingressClassName":"hive","tls":[{"secretName":"site"}],"defaultBackend":{"service":{"name":"web","port":{"number":80}}}}}
            """);

        Assert.Single((await ApiFixture.SendAsync(drone, HttpMethod.Get, followed))["items"]!.AsArray());
        await ApiFixture.SendAsync(drone, HttpMethod.Get, "/api/v1/namespaces/kube-system/secrets/site", null, HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(drone, HttpMethod.Get, "/api/v1/secrets?fieldSelector=metadata.name%3Dsite", null,
            HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(drone, HttpMethod.Get, "/api/v1/namespaces/default/secrets", null, HttpStatusCode.Forbidden);
    }
}
