using System.Net;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.EndToEnd.Manual;
using Hive.EndToEnd.World;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Machines with a real systemd, joined to one cluster by <c>hive install</c> and the lines that <c>hive token create</c> prints.</summary>
public sealed class InstallationTests(InstallationTests.Cluster cluster) : IClassFixture<InstallationTests.Cluster>
{
    private static readonly CodeBlock[] Guide = CodeBlock.Read("docs/three-machines.md");

    /// <summary>The first block installs the cluster.</summary>
    private static readonly CodeBlock[] Steps = [.. Guide.Where(block => block.Mark == $"run by {nameof(InstallationTests)}")];

    private readonly Rack _machines = cluster.Machines;

    /// <summary>Three machines, each with a queen and a drone.</summary>
    public sealed class Cluster : IAsyncLifetime
    {
        public Rack Machines { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Machines = await Rack.StartEmptyAsync(3);
            // A refused attempt names the machine's address, and leaves nothing that blocks the next.
            (await Machines.RunAsync(1, Rack.Hive, "install", "--address", "192.0.2.1")).MustFail(Site.Address(1));
            await new MachineSteps(Machines).RunAsync(Steps[0].Lines);
            await UntilWellAsync(Machines);
        }

        public async Task DisposeAsync()
        {
            if (Machines is not null) await Machines.DisposeAsync();
        }
    }

    [Fact]
    public async Task Guide_leads_to_a_site_a_backup_alerts_and_a_login()
    {
        const string Topic = "https://ntfy.sh/my-secret-topic";
        Needs.Installed("restic");
        string[] lines = [.. Steps.Skip(1).SelectMany(block => block.Lines)];
        Assert.Contains($"hive alert add ntfy {Topic}", lines);
        var address = new IPEndPoint(IPAddress.Parse(Site.TestAddress), 0);
        await using var ntfy = MockServer.Tcp(address, (socket, closing) => MockHttp.AnswerAsync(socket, "200 OK", "", closing));
        var reader = new MachineSteps(_machines);
        reader.Values[Topic] = $"http://{ntfy.Address}/topic";
        await File.WriteAllTextAsync(_machines.FileOf(1, "/root/site.yaml"), Guide.Single(block => block.Language == "yaml").Text);

        Assert.Contains("hive config set acmeAcceptTerms true", lines);
        await UsePebbleAsync(reader);

        await reader.RunAsync(lines);

        foreach (int machine in Enumerable.Range(1, 3))
        {
            string route = $"www.example.com:443:{Site.Address(machine)}";
            await UntilSiteHasItsCertificateAsync(machine);
            await reader.RunAsync([$"curl -fsS --cacert root.crt --resolve {route} https://www.example.com"]);
        }
        Assert.NotEqual(0, ntfy.Accepted);
        await reader.RunAsync(["hive backup verify", "kubectl --kubeconfig ada.yaml get nodes"]);
        await reader.RunAsync(["hive alert remove ntfy", "hive config unset backupRepository", "hive delete -f site.yaml"]);
        await reader.RunAsync(["hive config unset acmeAcceptTerms", "systemctl stop test-authority"]);
    }

    [Fact]
    public async Task A_join_that_would_drop_a_drone_or_do_nothing_is_refused()
    {
        string[] line = [.. (await _machines.RunAsync(1, "hive", "token", "create")).Must().Output.Trim().Split(' '), "--install"];
        string[] foreign = [.. line.Select(word => word.StartsWith("sha256:", StringComparison.Ordinal) ? $"sha256:{0:D64}" : word)];

        (await _machines.RunAsync(1, [.. line, "--name", "extra"])).MustFail("already has the drone drone-1");
        (await _machines.RunAsync(2, [.. line, "--queen", "--name", "extra"])).MustFail("not a queen called extra");
        (await _machines.RunAsync(2, foreign)).MustFail("not a member of the cluster");
    }

    [Fact]
    public async Task Machines_are_upgraded_one_after_the_other_without_a_failed_request()
    {
        await using SteadyClients clients = SteadyClients.Start(_machines.ProfileOf(3));
        for (int machine = 1; machine <= 3; machine++)
        {
            string before = await ProcessOfAsync(machine);
            (await _machines.RunAsync(machine, Rack.Hive, "install")).Must();
            Assert.NotEqual(before, await ProcessOfAsync(machine));
        }
        await clients.MustAllHaveSucceededAsync();
    }

    /// <summary>The first machine was installed when it was the only one: it must have learnt of the others.</summary>
    [Fact]
    public async Task Drone_and_commands_of_the_first_machine_go_on_without_its_queen()
    {
        await Poll.UntilAsync(() => _machines.ProfileOf(1).Queens.Count == 3, "the first machine knows all queens");
        (await _machines.RunAsync(1, "systemctl", "stop", "hive-queen@queen-1")).Must();

        using KubernetesClient client = KubernetesClient.Connect(_machines.ProfileOf(3));
        const string Lease = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/drone-1";
        string session = await SessionAsync(), before = $"{await client.UntilAsync(Lease, _ => true, "it exists")}";
        await client.UntilAsync(Lease, lease => $"{lease}" != before, "the drone renews its lease");
        Assert.NotEqual(session, await SessionAsync());
        Assert.Contains("not answering", (await _machines.RunAsync(1, "hive", "status")).Output, StringComparison.Ordinal);

        (await _machines.RunAsync(1, "systemctl", "start", "hive-queen@queen-1")).Must();
        await UntilWellAsync(_machines);
        async Task<string> SessionAsync() =>
            (await _machines.RunAsync(3, "hive", "get", "lease", "drone-1", "-n", "kube-node-lease", "-o", "json")).Must().Output;
    }

    [Fact]
    public async Task Joined_machine_has_one_cluster_file() => Assert.Equal(
        "/etc/hive/cluster.json\n", (await _machines.RunAsync(2, "readlink", "-f", "/var/lib/hive/cluster.json")).Output);

    [Fact]
    public async Task Doctor_checks_the_installed_drone() =>
        Assert.Contains("drone-2 takes", (await _machines.RunAsync(2, "hive", "doctor")).All, StringComparison.Ordinal);

    [Fact]
    public async Task Services_come_back_after_a_power_cut()
    {
        await _machines.SwitchOffAsync(2);
        await _machines.SwitchOnAsync(2);

        await UntilWellAsync(_machines);
        await _machines.KubectlAsync(2, "create", "deployment", "web", "--image=hive.io/sample-web:1", "--replicas=3");
        await _machines.KubectlAsync(2, "wait", "--for=condition=Available", "deployment/web", "--timeout=60s");
        await _machines.KubectlAsync(2, "delete", "deployment", "web");
    }

    [Fact]
    public async Task Uninstalling_a_machine_leaves_nothing_of_it()
    {
        await _machines.SwitchOnAsync(4);
        string line = (await _machines.RunAsync(1, "hive", "token", "create")).Must().Output.Trim();
        (await _machines.RunAsync(4, [Rack.Hive, .. line.Split(' ')[1..], "--name", "drone-4", "--install"])).Must();
        using KubernetesClient client = KubernetesClient.Connect(_machines.ProfileOf(3));
        await client.UntilAsync("/api/v1/nodes/drone-4", ClusterApi.IsReady, "the drone is Ready");
        Assert.Contains(" Ready", await _machines.KubectlAsync(1, "get", "node", "drone-4"), StringComparison.Ordinal);

        (await _machines.RunAsync(1, "hive", "node", "remove", "drone-4")).Must();
        (await _machines.RunAsync(4, "hive", "uninstall", "--purge")).Must();

        // The machine also sees the files of other tests. Its own are in the upper layer, where devices mark deletions.
        string[] search = ["etc", "usr", "var", "-iname", "*hive*", "-not", "-type", "c", "-not", "-path", "var/lib/hive"];
        Assert.Equal("", (await Tool.RunAsync("find", search, folder: _machines.MachineAt(4).Changes)).Must().Output);
        Assert.Equal("", (await _machines.RunAsync(4, "find", "/run", "-xdev", "-iname", "*hive*")).Output);
        Assert.Equal("", (await _machines.RunAsync(4, "ls", "-A", "/var/lib/hive")).Output);
        Assert.DoesNotContain("hive", (await _machines.RunAsync(4, "nft", "list", "tables")).Output, StringComparison.Ordinal);
        Assert.DoesNotContain("hive", (await _machines.RunAsync(4, "ip", "link")).Output, StringComparison.Ordinal);
        Assert.DoesNotContain("hive", (await _machines.RunAsync(4, "systemctl", "list-units", "--all", "--no-legend", "hive*")).Output,
            StringComparison.Ordinal);
    }

    private static async Task UntilWellAsync(Rack machines)
    {
        DateTimeOffset began = DateTimeOffset.UtcNow;
        using KubernetesClient client = KubernetesClient.Connect(machines.ProfileOf(3));
        // A node may still be Ready by its session from before a power cut. Only a drone with a session renews its lease.
        await client.UntilAsync("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases",
            leases => leases.Items().Count(lease => (DateTimeOffset?)lease["spec"]!["renewTime"] > began) >= 3, "three drones renew");
        await client.UntilAsync("/hive/v1/queens",
            seen => seen["queens"]!.AsArray().Count(queen => (bool)queen!["answers"]! && $"{queen["role"]}" != "learner") == 3,
            "three queens answer", rest: TimeSpan.FromMilliseconds(200));
        await client.UntilAsync("/api/v1/nodes", nodes => nodes.Items().Count(ClusterApi.IsReady) >= 3, "three drones are Ready");
        await client.UntilAsync("/hive/v1/verdict", HasThreeVoters, "three queens lead or follow", rest: TimeSpan.FromMilliseconds(200));

        ToolResult status = (await machines.RunAsync(1, "hive", "status", "-o", "json")).Must();

        JsonNode told = JsonNode.Parse(status.Output)!;
        Assert.True(HasThreeVoters(told), status.All);
        Assert.True(told["drones"]!.AsArray().Count(drone => (string?)drone!["ready"] == "True") >= 3, status.All);
    }

    private static bool HasThreeVoters(JsonNode status) =>
        status["queens"]!.AsArray().Count(queen => (string?)queen!["state"] is "leader" or "follower") == 3;

    private Task UntilSiteHasItsCertificateAsync(int machine)
    {
        SocketsHttpHandler handler = Probe.Handler();
        handler.SslOptions.RemoteCertificateValidationCallback =
            (_, shown, _, _) => shown is not null && shown.Issuer.Contains("Pebble", StringComparison.Ordinal);
        return Probe.UntilAsync($"https://{Site.Address(machine)}/", handler: handler, host: "www.example.com");
    }

    /// <summary>Puts pebble on the first machine in the place of Let's Encrypt, and points the guide's name at the second.</summary>
    private async Task UsePebbleAsync(MachineSteps reader)
    {
        Needs.Installed("pebble");
        string address = Site.Address(1);
        await File.WriteAllTextAsync(_machines.FileOf(1, "/root/pebble.json"), $$"""
            {"pebble": {"listenAddress": "{{address}}:14000", "managementListenAddress": "{{address}}:15000",
              "certificate": "/root/pebble.crt", "privateKey": "/root/pebble.key", "httpPort": 80, "tlsPort": 443} }
            """);
        await reader.RunAsync(
        [
            .. Enumerable.Range(1, 3).Select(one => $"echo {Site.Address(2)} www.example.com >> /etc/hosts # on machine {one}"),
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout pebble.key -out pebble.crt"
                + $" -subj /CN=pebble -addext subjectAltName=IP:{address}",
            "systemd-run --unit test-authority --setenv PEBBLE_VA_NOSLEEP=1 pebble -strict -config /root/pebble.json",
            $"hive config set acmeDirectory https://{address}:14000/dir",
            "hive config set acmeAuthority -- \"$(cat pebble.crt)\"",
        ]);
        string root = $"https://{address}:15000/roots/0";
        await Probe.UntilAsync(root);
        (await _machines.RunAsync(1, "curl", "-fsS", "--cacert", "/root/pebble.crt", "-o", "/root/root.crt", root)).Must();
    }

    private async Task<string> ProcessOfAsync(int machine) =>
        (await _machines.RunAsync(machine, "systemctl", "show", "--property=MainPID", $"hive-queen@queen-{machine}")).Must().Output;
}
