using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using k8s;
using k8s.LeaderElection;
using k8s.LeaderElection.ResourceLock;
using k8s.Models;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Client libraries of Kubernetes in several languages, and an operator, all unchanged, at one cluster whose queens are killed meanwhile.</summary>
public sealed class KubernetesClientTests(KubernetesClientTests.World world) : IClassFixture<KubernetesClientTests.World>
{
    private const int Sites = 20;
    private static readonly string Scripts = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Clients");

    /// <summary>Three queens and a drone. Each test uses a namespace of its own.</summary>
    public sealed class World : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(drones: 1);

        public async Task DisposeAsync()
        {
            if (Cluster is not null) await Cluster.DisposeAsync();
        }

        /// <summary>A kubeconfig for one queen alone, as clients have behind no load balancer.</summary>
        public string KubeconfigOf(string queen)
        {
            string file = Path.Combine(Cluster.Folder, $"kubeconfig-{queen}");
            string text = string.Join('\n', File.ReadLines(Cluster.Kubeconfig)
                .Select(line => line.TrimStart().StartsWith("server:", StringComparison.Ordinal)
                    ? $"    server: {Cluster.Api(queen).OriginalString}"
                    : line));
            File.WriteAllText(file, text);
            return file;
        }

        public async Task<string> FollowerAsync()
        {
            string leader = await Cluster.LeaderAsync();
            return Cluster.Queens.First(queen => queen != leader);
        }

        /// <summary>Kills a queen and starts it again.</summary>
        public async Task BounceAsync(string queen)
        {
            await Cluster.KillAsync(queen);
            await Cluster.LeaderAsync();
            Cluster.Start(queen);
            await Cluster.UntilServingAsync(queen);
        }
    }

    [Fact]
    public async Task Javascript_client_patches_runs_commands_and_watches_through_the_death_of_the_leader()
    {
        Needs.Installed(Path.Combine(Tool.Installed, "node_modules", "@kubernetes"));
        var environment = new Dictionary<string, string> { ["NODE_PATH"] = Path.Combine(Tool.Installed, "node_modules") };
        using Process process = Tool.Start("node",
            [Path.Combine(Scripts, "kubernetes.js"), world.KubeconfigOf(await world.FollowerAsync())], environment);
        Task<string> errors = process.StandardError.ReadToEndAsync();
        var said = new List<string>();
        while (await process.StandardOutput.ReadLineAsync().WaitAsync(Tool.Timeout) is { } line)
        {
            said.Add(line);
            if (line != "kill the leader") continue;
            await world.BounceAsync(await world.Cluster.LeaderAsync());
            await process.StandardInput.WriteLineAsync("done");
        }
        Assert.True(said is [.., "ok"], $"{string.Join('\n', said)}\n{await errors}");
    }

    [Fact]
    public async Task Ruby_client_of_Debian_works()
    {
        Needs.Installed("/usr/share/doc/ruby-kubeclient");
        ToolResult result = await Tool.RunAsync("/usr/bin/ruby", [Path.Combine(Scripts, "kubernetes.rb"), world.KubeconfigOf("queen-2")]);
        Assert.True(result.Output.EndsWith("ok\n", StringComparison.Ordinal), result.All);
    }

    [Fact]
    public async Task Dotnet_client_hands_leadership_over()
    {
        using var one = new k8s.Kubernetes(KubernetesClientConfiguration.BuildConfigFromConfigFile(world.KubeconfigOf("queen-1")));
        using var other = new k8s.Kubernetes(KubernetesClientConfiguration.BuildConfigFromConfigFile(world.KubeconfigOf("queen-2")));
        using var stop = new CancellationTokenSource(Tool.Timeout);
        using var stopFirst = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
        LeaderElector Elector(IKubernetes client, string name) =>
            new(new LeaderElectionConfig(new LeaseLock(client, "default", "dotnet", name))
            {
                LeaseDuration = TimeSpan.FromSeconds(3),
                RenewDeadline = TimeSpan.FromSeconds(2),
                RetryPeriod = TimeSpan.FromMilliseconds(200),
            });
        using LeaderElector first = Elector(one, "first"), second = Elector(other, "second");
        TaskCompletionSource firstLeads = new(), secondLeads = new();
        first.OnStartedLeading += firstLeads.SetResult;
        second.OnStartedLeading += secondLeads.SetResult;
        Task running = first.RunUntilLeadershipLostAsync(stopFirst.Token);
        await firstLeads.Task.WaitAsync(stop.Token);
        Task waiting = second.RunUntilLeadershipLostAsync(stop.Token);
        Assert.Equal("first",
            (await other.CoordinationV1.ReadNamespacedLeaseAsync("dotnet", "default", cancellationToken: stop.Token)).Spec.HolderIdentity);
        Assert.False(secondLeads.Task.IsCompleted);
        await stopFirst.CancelAsync();
        await secondLeads.Task.WaitAsync(stop.Token);
        V1Lease lease = await one.CoordinationV1.ReadNamespacedLeaseAsync("dotnet", "default", cancellationToken: stop.Token);
        Assert.Equal("second", lease.Spec.HolderIdentity);
        await stop.CancelAsync();
        await Task.WhenAll(running, waiting).ContinueWith(_ => { }, TaskScheduler.Default);
    }

    /// <summary>A custom resource with a finalizer, a status and dependents, managed by two operators of which one works, while each queen and one operator are killed.</summary>
    [Fact]
    [Trait(TestRun.Length, TestRun.Minutes)]
    public async Task Operator_keeps_its_promises_while_queens_die()
    {
        (await world.Cluster.KubectlOfAsync("kubectl", """
            {"apiVersion":"v1","kind":"List","items":[
              {"apiVersion":"v1","kind":"Namespace","metadata":{"name":"operator"}},
              {"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":{"name":"sites.example.com"},
               "spec":{"group":"example.com","scope":"Namespaced","names":{"plural":"sites","singular":"site","kind":"Site"},"versions":[{"name":"v1","served":true,"storage":true,
                 "subresources":{"status":{}},"schema":{"openAPIV3Schema":{"type":"object","properties":{
                   "spec":{"type":"object","required":["text"],"properties":{"text":{"type":"string"}}},
                   "status":{"type":"object","properties":{"text":{"type":"string"},"observedGeneration":{"type":"integer"}}}}}}}]}}]}
            """, "apply", "-f", "-")).Must();
        (await world.Cluster.KubectlAsync("wait", "--for=condition=Established", "crd/sites.example.com")).Must();
        string[] queens = [.. world.Cluster.Queens.Select(world.KubeconfigOf)];
        Needs.Installed("/usr/lib/python3/dist-packages/kubernetes");
        // A supervisor that starts an operator again when it gave up its lock.
        Process Operator(string name) => Tool.Start("sh",
            ["-c", "while :; do /usr/bin/python3 \"$@\"; sleep 0.2; done", "sh",
                Path.Combine(Scripts, "site_operator.py"), name, .. queens]);
        using Process first = Operator("first"), second = Operator("second");
        Task<string> firstSaid = SaidAsync(first), secondSaid = SaidAsync(second);
        try
        {
            using KubernetesClient client = world.Cluster.Kubernetes();
            await ApplyAsync("new");
            foreach (string queen in world.Cluster.Queens) await world.BounceAsync(queen);
            await SettledAsync(client, "new", Sites);

            first.Kill(entireProcessTree: true);
            await ApplyAsync("changed");
            await world.BounceAsync(await world.Cluster.LeaderAsync());
            await SettledAsync(client, "changed", Sites);

            // Half of them go: each is seen off once, and its ConfigMap goes with it.
            (await world.Cluster.KubectlAsync(["delete", "-n", "operator", "--wait=false", "sites", .. Enumerable.Range(0, Sites / 2)
                .Select(number => $"site-{number}")])).Must();
            await world.BounceAsync(await world.Cluster.LeaderAsync());
            await SettledAsync(client, "changed", Sites - Sites / 2);
            JsonArray left = await ItemsAsync(client, "/api/v1/namespaces/operator/configmaps");
            Assert.Equal(Sites / 2, left.Count(item => Name(item).StartsWith("farewell-", StringComparison.Ordinal)));
        }
        catch (TimeoutException late)
        {
            first.Kill(entireProcessTree: true);
            second.Kill(entireProcessTree: true);
            throw new TimeoutException($"{late.Message}\nfirst operator:\n{await firstSaid}\nsecond operator:\n{await secondSaid}", late);
        }
        finally
        {
            first.Kill(entireProcessTree: true);
            second.Kill(entireProcessTree: true);
        }
    }

    private static async Task<string> SaidAsync(Process process)
    {
        string[] said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        return string.Concat(said);
    }

    private async Task ApplyAsync(string text)
    {
        var items = Enumerable.Range(0, Sites).Select(
            number => $$$"""{"apiVersion":"example.com/v1","kind":"Site","metadata":{"name":"site-{{{number}}}","namespace":"operator"},"spec":{"text":"{{{text}}}"}}""");
        (await world.Cluster.KubectlOfAsync("kubectl", $$"""{"apiVersion":"v1","kind":"List","items":[{{string.Join(',', items)}}]}""",
            "apply", "-f", "-")).Must();
    }

    /// <summary>Waits until exactly so many Sites are there, each with a status and a ConfigMap of its own that say the text.</summary>
    private static async Task SettledAsync(KubernetesClient client, string text, int count)
    {
        await Poll.UntilAsync(async () =>
        {
            JsonArray sites = await ItemsAsync(client, "/apis/example.com/v1/namespaces/operator/sites");
            JsonArray maps = await ItemsAsync(client, "/api/v1/namespaces/operator/configmaps");
            return sites.Count == count
                && sites.All(site => (string?)site!["status"]?["text"] == text
                    && (long?)site["status"]?["observedGeneration"] == (long?)site["metadata"]!["generation"])
                && maps.Count(
                    map => Name(map).StartsWith("site-", StringComparison.Ordinal) && (string?)map!["data"]?["text"] == text) == count;
        }, $"{count} sites say \"{text}\"");
    }

    private static async Task<JsonArray> ItemsAsync(KubernetesClient client, string path)
    {
        ApiAnswer answer = await client.GetAsync(path, CancellationToken.None);
        return answer.Ok && answer.Body?["items"] is JsonArray items ? items : [];
    }

    private static string Name(JsonNode? item) => (string)item!["metadata"]!["name"]!;
}
