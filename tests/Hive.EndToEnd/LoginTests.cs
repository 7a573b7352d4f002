using System.Buffers.Text;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>People use kubectl, hive and the dashboard as themselves.</summary>
public sealed class LoginTests : IAsyncLifetime
{
    private static readonly string Modules = Path.Combine(Tool.Installed, "node_modules");
    private TestCluster _cluster = null!;

    private string Dashboard => $"{_cluster.Api("queen-1")}ui/";

    /// <summary>The person's shell: a home without the administrator's files, and curl as the browser.</summary>
    private Dictionary<string, string> Shell => new()
    {
        ["HOME"] = InFolder("home"),
        ["KUBECONFIG"] = InFolder("home/config"),
        ["BROWSER"] = InFolder("home/browser"),
        ["PATH"] = $"{Path.GetDirectoryName(Tool.Hive)}:{Environment.GetEnvironmentVariable("PATH")}",
        ["NODE_PATH"] = Modules,
    };

    public async Task InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(queens: 1);
        Directory.CreateDirectory(InFolder("home"));
        (await _cluster.KubectlAsync("create", "namespace", "shop")).Must();
        (await _cluster.KubectlAsync("create", "configmap", "prices", "-n", "shop")).Must();
        // A controller fills this role from others.
        await _cluster.Client.UntilSaysAsync("/apis/rbac.authorization.k8s.io/v1/clusterroles/edit", "\"configmaps\"");
    }

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task Person_logs_in_at_a_real_provider_with_kubectl_hive_and_the_dashboard()
    {
        Needs.Installed("chromium-headless-shell", "gcc", "curl",
            Path.Combine(Modules, "oidc-provider"), Path.Combine(Modules, "playwright-core"));
        (await _cluster.HiveAsync("kubeconfig", "--oidc")).MustFail("no login provider");
        await using Running provider = await StartProviderAsync();
        ProgramFile.Write(InFolder("home/browser"), Encoding.UTF8.GetBytes("#!/bin/sh\nexec curl -skL --noproxy '*' -b '' \"$1\"\n"));
        (await _cluster.KubectlAsync("create", "rolebinding", "shop", "-n", "shop", "--clusterrole=edit", "--group=oidc:shop")).Must();
        string config = (await _cluster.HiveAsync("kubeconfig", "--oidc", "-n", "shop")).Must().Output;
        Assert.DoesNotContain("client-key", config, StringComparison.Ordinal);
        await File.WriteAllTextAsync(InFolder("home/config"), config);

        ToolResult first = (await AsPersonAsync("kubectl", "get", "configmap", "prices")).Must();
        Assert.Contains("You are logged in as alice@example.com", first.Error, StringComparison.Ordinal);
        (await AsPersonAsync("kubectl", "get", "nodes")).MustFail("User \"alice@example.com\" cannot list");

        // The provider accepts each refresh token once, so the second renewal needs the one that the first has saved.
        foreach (string program in (string[])["kubectl", Tool.Hive])
        {
            await ExpireTokenAsync();
            Assert.Equal("", (await AsPersonAsync(program, "get", "configmap", "prices", "--context", "hive")).Must().Error);
        }
        await ExpireTokenAsync("https://former.invalid");
        Assert.Contains("Log in at", (await AsPersonAsync("kubectl", "get", "pods")).Must().Error, StringComparison.Ordinal);
        (await AsPersonAsync(Tool.Hive, "logout", "--context", "hive")).Must();
        ToolResult anew = (await AsPersonAsync(Tool.Hive, "get", "pods", "--context", "hive")).Must();
        Assert.Contains("Log in at", anew.Error, StringComparison.Ordinal);

        string pictures = Directory.CreateDirectory(Path.Combine(Tool.Repository, "artifacts", "dashboard")).FullName;
        (await Tool.RunAsync("node", [Script("login.js"), Dashboard, $"{pictures}/dashboard-login.png"], Shell)).Must();
    }

    [Fact]
    public async Task Person_gets_a_certificate_and_a_role_in_one_namespace()
    {
        (await _cluster.HiveAsync("kubeconfig", "--user", "bob", "--role", "edit")).MustFail("either -n NAMESPACE or -A");
        (await _cluster.HiveAsync("kubeconfig", "--user", "bob", "--role", "edti", "-A")).MustFail("\"edti\" not found");
        (await _cluster.HiveAsync("kubeconfig", "--user", "bob", "--group", "system:masters")).MustFail("system:masters");
        (await _cluster.HiveAsync("kubeconfig", "--group", "ops")).MustFail("needs --user");

        ToolResult made = await _cluster.HiveAsync(
            "kubeconfig", "--user", "bob", "--group", "a", "--group", "b", "--role", "edit", "-n", "shop");
        await File.WriteAllTextAsync(InFolder("home/config"), made.Must().Output);

        (await AsPersonAsync("kubectl", "delete", "configmap", "prices")).Must();
        (await AsPersonAsync("kubectl", "get", "configmaps", "-n", "default")).MustFail("User \"bob\" cannot list");
        JsonNode self = JsonNode.Parse((await AsPersonAsync("kubectl", "auth", "whoami", "-o", "json")).Must().Output)!;
        Assert.Equal(["a", "b", "system:authenticated"], self["status"]!["userInfo"]!["groups"]!.AsArray().Select(g => $"{g}").Order());
        (await AsPersonAsync(Tool.Hive, "kubeconfig", "--user", "eve", "--context", "hive")).MustFail("forbidden");
        (await _cluster.HiveAsync("kubeconfig", "--user", "bob", "--role", "edit", "-n", "shop")).Must();
        (await _cluster.KubectlAsync("create", "clusterrolebinding", "user:bob:view", "--clusterrole=view", "--user=eve")).Must();
        (await _cluster.HiveAsync("kubeconfig", "--user", "bob", "--role", "view", "-A")).MustFail("does not give bob the role");
        Assert.Equal("", (await _cluster.KubectlAsync("get", "csr", "-o", "name")).Must().Output);
    }

    [Fact]
    public async Task Editor_is_named_as_root_until_the_namespace_is_confined()
    {
        const string Root = "the user cy amounts to root";
        string[] enroll = ["kubeconfig", "--user", "cy", "--role", "edit", "-n", "blog"];
        (await _cluster.KubectlAsync("create", "namespace", "blog")).Must();
        (await _cluster.KubectlAsync("create", "service", "externalname", "db", "--external-name", "db.test", "-n", "blog")).Must();
        Assert.Contains("can become root on every node", (await _cluster.HiveAsync(enroll)).Must().All, StringComparison.Ordinal);
        Assert.Contains(Root, (await _cluster.HiveAsync("doctor")).Output, StringComparison.Ordinal);

        (await _cluster.HiveAsync([.. enroll, "--confine"])).MustFail("service/db may not");
        (await _cluster.HiveAsync("kubeconfig", "--user", "cy", "--role", "cluster-admin", "-n", "blog", "--confine")).MustFail(
            "could end");
        ToolResult made = await _cluster.HiveAsync([.. enroll, "--confine", "--yes"]);
        await File.WriteAllTextAsync(InFolder("home/config"), made.Must().Output);

        (await AsPersonAsync("kubectl", "run", "root", "--image", "hive.io/host:1")).MustFail("the node's file system");
        Assert.DoesNotContain(Root, (await _cluster.HiveAsync("doctor")).Output, StringComparison.Ordinal);
        (await _cluster.HiveAsync([.. enroll, "--confine"])).MustFail("service/db may not");

        (await _cluster.KubectlAsync("create", "clusterrole", "labeller", "--verb=patch", "--resource=namespaces")).Must();
        (await _cluster.KubectlAsync("create", "clusterrolebinding", "labeller", "--clusterrole=labeller", "--user=cy")).Must();
        Assert.Contains(Root, (await _cluster.HiveAsync("doctor")).Output, StringComparison.Ordinal);
        ToolResult ended = await _cluster.KubectlAsync("label", "namespace", "blog", "hive.io/confined-");
        Assert.Contains("no longer confined", ended.Must().All, StringComparison.Ordinal);
    }

    private async Task<Running> StartProviderAsync()
    {
        using var authority = CertificateAuthority.Create("provider", DateTimeOffset.UtcNow);
        IssuedCertificate issued = authority.Issue(new("provider", "", ["127.0.0.1"]), CertificateUse.Server, DateTimeOffset.UtcNow);
        await File.WriteAllTextAsync(InFolder("provider.crt"), issued.CertificatePem);
        await File.WriteAllTextAsync(InFolder("provider.key"), issued.PrivateKeyPem);
        string address = TestCluster.FreeAddresses(1)[0];
        (string Name, string Value)[] settings =
        [
            ("oidcAuthority", authority.CertificatePem), ("oidcClientId", "hive"), ("oidcUsernameClaim", "email"),
            ("oidcGroupsClaim", "groups"), ("oidcGroupsPrefix", "oidc:"),
        ];
        foreach ((string name, string value) in settings) (await _cluster.HiveAsync("config", "set", name, value)).Must();
        (await _cluster.KubectlAsync(
            "create", "secret", "generic", "hive-oidc", "-n", "kube-system", "--from-literal=clientSecret=only for queens")).Must();
        var provider = new Running(Tool.Start(
            "node", [Script("provider.js"), address.Split(':')[1], InFolder("provider.crt"), InFolder("provider.key"), Dashboard], Shell));
        try
        {
            await provider.UntilAsync(lines => lines.Contains("listening"));
            ToolResult mistyped = (await _cluster.HiveAsync("config", "set", "oidcIssuer", $"https://{address}/")).Must();
            Assert.Contains("must have exactly that text", mistyped.Error, StringComparison.Ordinal);
            Assert.Equal("", (await _cluster.HiveAsync("config", "set", "oidcIssuer", $"https://{address}")).Must().Error);
            return provider;
        }
        catch
        {
            await provider.DisposeAsync();
            throw;
        }
    }

    private async Task ExpireTokenAsync(string? issuer = null)
    {
        string file = Directory.GetFiles(InFolder("home/.hive/logins"), "tokens.json", SearchOption.AllDirectories).Single();
        Assert.Equal(PrivateFiles.OwnerFile, File.GetUnixFileMode(file));
        JsonNode saved = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        issuer ??= $"{JsonNode.Parse(Base64Url.DecodeFromChars($"{saved["token"]}".Split('.')[1]))!["iss"]}";
        saved["token"] = $"e30.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes($$"""{"exp":1000,"iss":"{{issuer}}"}"""))}.e30";
        await File.WriteAllTextAsync(file, saved.ToJsonString());
    }

    private Task<ToolResult> AsPersonAsync(string program, params string[] arguments) => Tool.RunAsync(program, arguments, Shell);

    private string InFolder(string name) => Path.Combine(_cluster.Folder, name);

    private static string Script(string name) => Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Clients", name);
}
