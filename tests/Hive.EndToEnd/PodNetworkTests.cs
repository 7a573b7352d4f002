using System.Text;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Pods on several machines whose container engines do not know each other.</summary>
public sealed class PodNetworkTests
{
    private const int Machines = 3, PodsOnEach = 2;

    /// <summary>Parallel calls. A call that a policy drops takes as long as all others together.</summary>
    private const int AtOnce = 12;

    /// <summary>Maximum number of calls to a Service until all of its three pods must have answered.</summary>
    private const int MostCalls = 40;

    private static readonly string Services = """
        apiVersion: v1
        kind: Service
        metadata: {name: shop}
        spec: {selector: {app: shop}, ports: [{port: 80, targetPort: 8080}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: bank}
        spec: {type: NodePort, selector: {app: bank}, ports: [{port: 80, targetPort: 8080, nodePort: 30081}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: each}
        spec: {clusterIP: None, selector: {app: shop}, ports: [{port: 8080}]}
        """;

    private const string Policy = """
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: banks-for-banks}
        spec: {podSelector: {matchLabels: {app: bank}}, ingress: [{from: [{podSelector: {matchLabels: {app: bank}}}]}]}
        """;

    [Fact]
    [Trait(TestRun.Length, TestRun.Minutes)]
    public async Task Pods_and_services_stay_reachable_when_queens_and_a_drone_are_killed()
    {
        await using Site site = await Site.StartRoutedAsync(Machines);
        SiteCluster cluster = await site.StartClusterAtClientAsync(queens: 3, usesDocker: true);
        await cluster.ApplyAsync(Pods(Machines));
        await cluster.ApplyAsync(Services);
        await cluster.KubectlAsync("wait", "--for=condition=Ready", "pods", "--all", "--timeout=100s");
        var pods = new List<(string Name, string Address, string Place)>();
        foreach (string line in (await cluster.KubectlAsync("get", "pods", "-o",
            "jsonpath={range .items[*]}{.metadata.name} {.status.podIP} {.spec.nodeName}{'\\n'}{end}")).Split('\n',
                StringSplitOptions.RemoveEmptyEntries))
        {
            string[] words = line.Split(' ');
            pods.Add((words[0], words[1], await cluster.PlaceOfPodAsync(words[0])));
        }
        Assert.Equal(pods.Count, pods.Select(p => p.Address).Distinct().Count());
        Assert.Equal("", WrongAnswers(pods));

        var names = new Names(await AddressOfAsync(cluster, "shop"), await AddressOfAsync(cluster, "bank"),
            await AddressOfAsync(cluster, "kube-dns", "kube-system"));
        string[] places = [.. pods.Select(p => p.Place), .. Enumerable.Range(1, Machines).Select(site.Place)];
        // A pod is Ready in the API a moment before every node has heard of it.
        await Poll.UntilAsync(() => WrongServices(site, pods, places, names).Length == 0,
            "the Services answer everywhere");

        for (int queen = 1; queen <= 3; queen++)
        {
            await cluster.KillAsync($"queen-{queen}");
            Assert.Equal("", WrongAnswers(pods) + WrongServices(site, pods, places, names));
            await cluster.RestartAsync($"queen-{queen}");
        }

        await cluster.KillAsync(SiteCluster.Drone(1));
        // The names of its machine's pods are answered by the drone itself.
        string[] others = [.. places.Where(place => place != site.Place(1) && pods.All(
            p => p.Place != place || !p.Name.EndsWith("-1", StringComparison.Ordinal)))];
        // Its pods run on, and are no backends any more once the queens miss it.
        Assert.Equal("", WrongAnswers(pods) + WrongServices(site, pods, others, names, mayLack: "shop-1"));
        await cluster.RestartAsync(SiteCluster.Drone(1));
        await Poll.UntilAsync(() => WrongServices(site, pods, places, names).Length == 0,
            "the Services answer everywhere again");
        Assert.Equal("", WrongAnswers(pods));

        await cluster.ApplyAsync(Policy);
        await Poll.UntilAsync(() => WrongAnswers(pods, isBankClosed: true).Length == 0,
            "the policy holds on every machine");
        await cluster.KillAsync(SiteCluster.Queen);
        Assert.Equal("", WrongAnswers(pods, isBankClosed: true));
    }

    /// <summary>Cluster addresses of Services.</summary>
    private sealed record Names(string Shop, string Bank, string Dns);

    /// <summary>Calls every pod from every pod. Reports each call without an answer, and each answer of a wrong pod.</summary>
    /// <param name="isBankClosed">Banks answer no shop.</param>
    private static string WrongAnswers(List<(string Name, string Address, string Place)> pods, bool isBankClosed = false)
    {
        var wrong = new StringBuilder();
        Parallel.ForEach(pods.SelectMany(_ => pods,
            (from, to) => (From: from, To: to)), new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, pair =>
        {
            bool isClosed = isBankClosed && IsOf("bank", pair.To.Name) && IsOf("shop", pair.From.Name);
            string answer = Inside.Get(pair.From.Place, pair.To.Address, 8080);
            if (answer != (isClosed ? "no answer" : pair.To.Name))
            {
                lock (wrong) wrong.Append($"{pair.From.Name} ({pair.From.Address}) called {pair.To.Name} ({pair.To.Address}): {answer}\n");
            }
        });
        return wrong.ToString();
    }

    /// <summary>Asks from every pod and every machine for Services and names; tells each answer that is missing or wrong.</summary>
    private static string WrongServices(Site site, List<(string Name, string Address, string Place)> pods,
        IEnumerable<string> places, Names names, string mayLack = "")
    {
        var wrong = new StringBuilder();
        string[] shops = [.. pods.Where(p => IsOf("shop", p.Name)).Select(p => p.Name).Order(StringComparer.Ordinal)];
        string addresses = string.Join(' ', pods.Where(p => IsOf("shop", p.Name)).Select(p => p.Address).Order(StringComparer.Ordinal));
        Parallel.ForEach(places, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, place =>
        {
            // The proxy chooses a backend at random, so it takes several calls to reach all of them.
            var reached = new SortedSet<string>(StringComparer.Ordinal);
            for (int i = 0; i < MostCalls && !reached.SequenceEqual(shops); i++) reached.Add(Inside.Get(place, names.Shop, 80));
            if (!reached.SequenceEqual(shops) && !reached.SequenceEqual(shops.Where(s => s != mayLack)))
            {
                Tell($"called the Service shop and reached {string.Join(", ", reached)}");
            }
            if (Inside.Get(place, names.Bank, 80) is var bank && !IsOf("bank", bank)) Tell($"called the Service bank: {bank}");
            if (Inside.Resolve(place, names.Dns, "shop.default.svc.cluster.local") is var shop && shop != names.Shop)
            {
                Tell($"asked for the address of shop: {shop}");
            }
            string each = string.Join(' ', Inside.Resolve(place, names.Dns, "each.default.svc.cluster.local").Split(' ')
                .Order(StringComparer.Ordinal));
            if (each != addresses && mayLack.Length == 0) Tell($"asked for the addresses of each: {each}");

            void Tell(string what)
            {
                lock (wrong) wrong.Append($"{place} {what}\n");
            }
        });
        foreach (string node in new[] { "10.217.0.2", "10.217.0.3", "10.217.1.2" })
        {
            if (Inside.Get(site.Place(0), node, 30081) is var answer && !IsOf("bank", answer))
            {
                wrong.Append($"the port 30081 of {node}: {answer}\n");
            }
        }
        return wrong.ToString();
    }

    private static bool IsOf(string app, string pod) => pod.StartsWith(app + "-", StringComparison.Ordinal);

    private static async Task<string> AddressOfAsync(SiteCluster cluster, string service, string space = "default") =>
        (await cluster.KubectlAsync("get", "service", service, "-n", space, "-o", "jsonpath={.spec.clusterIP}")).Trim();

    private static string Pods(int machines) => string.Join("---\n", Enumerable.Range(1, machines).SelectMany(machine => Enumerable.Range(0, PodsOnEach).Select(i =>
    {
        string app = i == 0 ? "shop" : "bank";
        return $$$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{{app}}}-{{{machine}}}, labels: {app: {{{app}}}}}
            spec:
              nodeName: drone-{{{machine}}}
              terminationGracePeriodSeconds: 1
              containers:
                - name: web
                  image: hive.io/sample-web:1
                  readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1}

            """;
    })));
}
