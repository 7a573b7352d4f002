using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Api.Authorization;
using Hive.Api.Http;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Hive.Tests.Compatibility;
using Xunit;
using Xunit.Abstractions;

namespace Hive.Tests.Tenants;

/// <summary>Three queens with 256 MiB of heap each, and an editor of one namespace who sends the worst inputs.</summary>
public sealed class WorstEditorTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Deployments = "/apis/apps/v1/namespaces/b/deployments";

    private static readonly int Seconds =
        int.Parse(Environment.GetEnvironmentVariable("HIVE_EDITOR_SECONDS") ?? "15", CultureInfo.InvariantCulture);

    private static readonly TimeSpan Pace = TimeSpan.FromSeconds(Seconds / 60.0);

    private readonly List<double> _whySeconds = [];
    private TestCluster _cluster = null!;
    private int _deployed;

    private Uri[] Queens => [.. _cluster.Queens.Select(_cluster.Api)];

    public async Task InitializeAsync() => _cluster = await TestCluster.StartAsync(
        drones: 1, environment: new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "10000000" });

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task No_queen_ends_another_namespace_deploys_and_why_answers()
    {
        using HttpClient editor = await EditorOfAsync("a"), neighbour = await EditorOfAsync("b");
        var load = new EditorLoad(editor);
        await StoreAsync(load);
        // The neighbour connects before the load, because a handshake can time out on a busy machine.
        // During an election, a queen keeps only the connections of Hive's own clients.
        neighbour.DefaultRequestHeaders.UserAgent.ParseAdd("hive/test");
        var deployer = new EditorLoad(neighbour);
        await Poll.UntilAsync(async () => await deployer.SendAsync(Queens[0], new("GET", Deployments)) == 200, "the neighbour's access");
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(Seconds));
        try
        {
            Task all = Task.WhenAll([.. StartLoad(load, stop.Token), DeployAsync(deployer, stop.Token), AskAsync(stop.Token)]);
            await Poll.UntilAsync(() => all.IsCompleted || !_cluster.Queens.All(_cluster.IsRunning), "the end of the load",
                TimeSpan.FromSeconds(Seconds) + Tool.Timeout);
            Assert.All(_cluster.Queens, MustBeWell);
            await all;
            (await _cluster.HiveAsync("history", "-A")).Must();
        }
        finally
        {
            await stop.CancelAsync();
            Report(load);
        }
        Assert.All(_cluster.Queens, MustBeWell);
        Assert.DoesNotContain(load.Answers.Keys, answer => answer.Code == 500);
    }

    private void MustBeWell(string queen)
    {
        string log = _cluster.Printed(queen, "log");
        int failure = log.IndexOf("OutOfMemory", StringComparison.Ordinal);
        string excerpt = string.Concat(failure < 0 ? log.TakeLast(2000) : log.Skip(failure - 200).Take(2000));
        Assert.True(_cluster.IsRunning(queen), $"{queen} has ended: {excerpt}");
        Assert.True(failure < 0, $"{queen} ran out of memory: {excerpt}");
    }

    /// <summary>The first queen gets all kinds of input at once. Each kind also goes to one of the others.</summary>
    private IEnumerable<Task> StartLoad(EditorLoad load, CancellationToken stop)
    {
        Input[] questions = [.. Routes.All.Where(route => route.Rule != RouteRule.Writers).SelectMany(WorstInputs.Of)];
        Input[] plans = [.. Routes.All.Where(route => route.Rule == RouteRule.Writers).SelectMany(WorstInputs.Of)];
        Input[][] kinds =
        [
            [.. WorstInputs.OfRoutes()], questions, [.. Enumerable.Reverse(questions)], plans, [.. WorstInputs.Changes()],
            WorstInputs.Expanding(), [.. WorstInputs.Filling()], [.. WorstInputs.Reads()], [.. WorstInputs.Reads().Reverse()],
        ];
        return kinds.SelectMany((inputs, at) => new[] { Queens[0], Queens[1 + (at % 2)] }
            .Select(queen => load.RepeatAsync(queen, inputs, stop)));
    }

    private async Task StoreAsync(EditorLoad load)
    {
        await CreateAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", """
            {"metadata":{"name":"shelves.shop.test"},"spec":{"group":"shop.test","scope":"Namespaced",
             "names":{"plural":"shelves","kind":"Shelf"},"versions":[{"name":"v1","served":true,"storage":true,
             "schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}
            """);
        await CreateAsync("/apis/rbac.authorization.k8s.io/v1/clusterroles", """
            {"metadata":{"name":"shelves","labels":{"rbac.authorization.k8s.io/aggregate-to-edit":"true"}},
             "rules":[{"apiGroups":["shop.test"],"resources":["*"],"verbs":["*"]}]}
            """);
        await Poll.UntilAsync(async () => await load.SendAsync(Queens[0], new("GET", WorstInputs.Shelves)) == 200, "the shelves");
        foreach (Input input in WorstInputs.Troubles(Math.Min(600, Seconds)).Concat(WorstInputs.Creations()))
        {
            Assert.Contains(await load.InsistAsync(Queens[0], input), (int[])[201, 409]);
        }
        JsonNode list = await _cluster.Client.UntilAsync(Deployments, _ => true, "a revision");
        load.Revision = $"{list["metadata"]!["resourceVersion"]}";
        // A slow machine may not reach these within the time of the load.
        foreach (Input input in WorstInputs.Expanding().Concat(WorstInputs.Changes().Take(4)))
        {
            await load.InsistAsync(Queens[0], input);
            Assert.All(_cluster.Queens, MustBeWell);
        }
    }

    private async Task DeployAsync(EditorLoad neighbour, CancellationToken stop)
    {
        do
        {
            long begun = Stopwatch.GetTimestamp();
            string name = $"web-{_deployed}";
            await WriteAsync(new("POST", Deployments, WorstInputs.Deployment(name, 1)), 201, 409);
            await _cluster.Client.UntilAsync($"{Deployments}/{name}", web => (int?)web["status"]?["readyReplicas"] == 1, "a ready pod");
            await WriteAsync(new("DELETE", $"{Deployments}/{name}"), 200, 404);
            _deployed++;
            // The events of hundreds of deployments would use up the neighbour's own share of so small a store.
            await Poll.UntilAsync(() => stop.IsCancellationRequested || Stopwatch.GetElapsedTime(begun) > Pace, "the next deployment");
        }
        while (!stop.IsCancellationRequested);

        async Task WriteAsync(Input input, params int[] done)
        {
            int code = await neighbour.InsistAsync(Queens[0], input, CancellationToken.None);
            Assert.Contains(code, done);
        }
    }

    private async Task AskAsync(CancellationToken stop)
    {
        do
        {
            long begun = Stopwatch.GetTimestamp();
            ToolResult why = await _cluster.HiveAsync("why", "-n", "b", "-o", "json");
            _whySeconds.Add(Stopwatch.GetElapsedTime(begun).TotalSeconds);
            Assert.True(why.Output.Contains("\"majority\"", StringComparison.Ordinal), why.All);
        }
        while (!stop.IsCancellationRequested);
    }

    private void Report(EditorLoad load)
    {
        foreach (var request in load.Answers.OrderBy(answer => answer.Key).GroupBy(answer => answer.Key.Request))
        {
            output.WriteLine($"{request.Key}: {string.Join(", ", request.Select(answer => $"{answer.Value} x {answer.Key.Code}"))}");
        }
        double[] times = [.. _whySeconds.DefaultIfEmpty().Order()];
        output.WriteLine($"In {Seconds} s: {load.Answers.Values.Sum()} requests of the editor, {_deployed} deployments of the neighbour");
        output.WriteLine($"hive why: {_whySeconds.Count} times, median {times[times.Length / 2]:0.00} s, slowest {times[^1]:0.00} s");
    }

    private async Task<HttpClient> EditorOfAsync(string space)
    {
        await CreateAsync("/api/v1/namespaces", $$$"""{"metadata":{"name":"{{{space}}}"}}""");
        await CreateAsync($"/apis/rbac.authorization.k8s.io/v1/namespaces/{space}/rolebindings", $$"""
            {"metadata":{"name":"edit"},"roleRef":{"kind":"ClusterRole","name":"edit"},"subjects":[{"kind":"User","name":"{{space}}"}]}
            """);
        await _cluster.Client.UntilExistsAsync($"/api/v1/namespaces/{space}/serviceaccounts/default");
        using CertificateAuthority authority = new CertificateFolder(_cluster.Pki).LoadAuthorityWithKey();
        HttpClient client = RouteProbe.Client(
            authority.Issue(new CertificateSubject(space, "staff", []), CertificateUse.Client, DateTimeOffset.UtcNow).ToCertificate());
        client.Timeout = Tool.Timeout;
        return client;
    }

    private async Task CreateAsync(string path, string json)
    {
        var answer = await _cluster.Client.CreateAsync(path, JsonNode.Parse(json)!.AsObject(), default);
        Assert.True(answer.Ok, answer.Message);
    }
}
