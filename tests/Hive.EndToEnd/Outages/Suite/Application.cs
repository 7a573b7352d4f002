using System.Net;
using System.Text.Json.Nodes;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>Installs the application of the folder <c>Application</c>, calls it, and says whether it is healthy.</summary>
public sealed class Application(Rack rack) : IDisposable
{
    public const int DatabaseMachine = 2;
    public const string Web = "web", Job = "job", Db = "db", Late = "late";
    private const int NodePort = 30_080, LatePort = 30_081, DatabasePort = 5432;
    private static readonly (string App, int Count)[] Wanted = [(Web, 3), (Db, 1), ("files", 1), ("pinned", 1), ("patient", 1)];
    private readonly Caller _caller = new(rack.Site);

    /// <summary>The last known address of the database's pod.</summary>
    public IPEndPoint Database { get; private set; } = new(IPAddress.None, DatabasePort);

    public async Task InstallAsync(CancellationToken cancellation)
    {
        await Wait.UntilAsync(rack.View.NodesProblemAsync, cancellation);
        string[] others = [.. rack.Machines.Where(machine => machine.Number != DatabaseMachine).Select(machine => machine.Node)];
        (await rack.KubectlAsync(null, ["cordon", .. others])).Must();
        await CreateAsync("stateful.yaml");
        await Wait.UntilAsync(async () => await rack.View.PodsAsync() is { } pods
            && pods.Count(pod => pod.Machine != 0) == Wanted.Length - 1 ? null : "pods have no node", cancellation);
        (await rack.KubectlAsync(null, ["uncordon", .. others])).Must();
        await CreateAsync("web.yaml");
        await Wait.UntilAsync(ProblemAsync, cancellation);

        // The check for an open policy is worth something only if it succeeds without the policy.
        JsonNode node = (await rack.View.GetAsync($"/api/v1/nodes/{SiteCluster.Drone(DatabaseMachine)}"))!;
        await rack.Site.RunAsync(Site.Client, $"ip route add {node["spec"]!["podCIDR"]} via {Site.Address(DatabaseMachine)}");
        await FindDatabaseAsync();
        await Wait.UntilAsync(async () => await ConnectsAsync(Database) ? null : "the database is closed without a policy", cancellation);
        await CreateAsync("policy.yaml");
        await Wait.UntilAsync(async () => await ConnectsAsync(Database) ? "the policy does not hold" : null, cancellation);
    }

    /// <summary>Starts a Job, and gives each machine a web pod again. Returns the pods when all run.</summary>
    public async Task<PodState[]> PrepareAsync(string job, CancellationToken cancellation)
    {
        await CreateAsync("job.yaml", job);
        for (int moves = 0; ; moves++)
        {
            await Wait.UntilAsync(() => ProblemAsync(jobs: Rack.Size), cancellation);
            PodState[] pods = await PodsAsync(cancellation);
            PodState? crowded = pods.Where(pod => pod.App == Web).GroupBy(pod => pod.Machine).SelectMany(on => on.Skip(1)).FirstOrDefault();
            if (crowded is null || moves == Rack.Size) return pods;
            (await rack.KubectlAsync(null, "delete", "pod", crowded.Name)).Must();
        }
    }

    /// <summary>Lets the pods of a Job end, and waits until it is complete.</summary>
    public async Task FinishAsync(string job, CancellationToken cancellation)
    {
        await Wait.UntilAsync(() => OrderAsync(1, job), cancellation);
        await Wait.UntilAsync(async () => await rack.View.GetAsync($"/apis/batch/v1/namespaces/default/jobs/{job}") is var found
            && found is not null && ClusterView.Conditions(found).Contains("Complete")
                ? null
                : $"the Job is not complete: {found?["status"]?.ToJsonString()}", cancellation);
    }

    /// <summary>The pods that have not ended.</summary>
    public async Task<PodState[]> PodsAsync(CancellationToken cancellation)
    {
        PodState[]? pods = null;
        await Wait.UntilAsync(async () => (pods = await rack.View.PodsAsync()) is null ? "no queen lists the pods" : null, cancellation);
        return [.. pods!.Where(pod => !pod.HasEnded)];
    }

    /// <summary>Null if the cluster is healthy: queens, nodes, pods and requests.</summary>
    /// <param name="jobs">The number of pods that a Job should have.</param>
    public async Task<string?> ProblemAsync(int jobs) => await rack.View.QueensProblemAsync() ?? await rack.View.NodesProblemAsync()
        ?? await PodsProblemAsync(jobs) ?? await ServingProblemAsync();

    /// <summary>Null if each machine takes as many orders in a row as there are web pods.</summary>
    public async Task<string?> ServingProblemAsync()
    {
        foreach (int machine in rack.Machines.SelectMany(machine => Enumerable.Repeat(machine.Number, Rack.Size)))
        {
            if (await OrderAsync(machine, "trial") is { } problem) return $"an order at machine {machine} fails: {problem}";
        }
        return null;
    }

    /// <summary>Null if the web tier and the late Deployment have all their pods, and these machines reach the late one.</summary>
    public async Task<string?> WholeProblemAsync(IEnumerable<Machine> sound)
    {
        if (await rack.View.PodsAsync() is not { } pods) return "no queen lists the pods";
        foreach (string app in (string[])[Web, Late])
        {
            int ready = pods.Count(pod => pod.App == app && pod.IsReady);
            if (ready < Rack.Size) return $"{app} has {ready} of {Rack.Size} ready pods";
        }
        foreach (Machine machine in sound)
        {
            var port = new IPEndPoint(IPAddress.Parse(Site.Address(machine.Number)), LatePort);
            if (!await ConnectsAsync(port)) return $"machine {machine.Number} does not reach the new pods";
        }
        return null;
    }

    public async Task ScaleLateAsync(int replicas) =>
        (await rack.HiveAsync("scale", $"deployment/{Late}", "--replicas", $"{replicas}")).Must();

    /// <returns>The name of the pod that has answered.</returns>
    public Task<(bool Ok, string Text)> PageAsync(int machine) => _caller.AskAsync(Url(machine, ""));

    /// <returns>Null if the database has acknowledged the row.</returns>
    public async Task<string?> OrderAsync(int machine, string row) =>
        await _caller.AskAsync(Url(machine, $"cgi-bin/front?add={row}")) switch
        {
            (true, "stored") => null,
            (true, _) => "the web pod got no answer from the database",
            (false, var problem) => problem,
        };

    /// <summary>All rows of the database. Each of its starts has added the row <c>start</c>.</summary>
    public async Task<string[]> RowsAsync(CancellationToken cancellation)
    {
        string[] rows = [];
        await Wait.UntilAsync(async () =>
        {
            rows = (await _caller.AskAsync(Url(1, "cgi-bin/front?all"))).Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            return rows is [.., "end"] ? null : "the database does not list its rows";
        }, cancellation);
        return rows;
    }

    public Task<bool> ConnectsAsync(IPEndPoint to) => _caller.ConnectsAsync(to);

    public async Task FindDatabaseAsync()
    {
        if (await rack.View.GetAsync("/api/v1/namespaces/default/pods/db-0") is not { } pod) return;
        if (IPAddress.TryParse(PodState.Of(pod).Address, out IPAddress? address)) Database = new IPEndPoint(address, DatabasePort);
    }

    public void Dispose() => _caller.Dispose();

    private static string Url(int machine, string path) => $"http://{Site.Address(machine)}:{NodePort}/{path}";

    private Task<string?> ProblemAsync() => ProblemAsync(jobs: 0);

    private async Task<string?> PodsProblemAsync(int jobs)
    {
        if (await rack.View.PodsAsync() is not { } all) return "no queen lists the pods";
        PodState[] pods = [.. all.Where(pod => !pod.HasEnded)];
        if (pods.FirstOrDefault(pod => !pod.IsReady) is { } unready) return $"{unready.Name} on machine {unready.Machine} is not ready";
        return Wanted.Append((App: Job, Count: jobs)).Where(wanted => pods.Count(pod => pod.App == wanted.App) != wanted.Count)
            .Select(wanted => $"{wanted.App} does not have {wanted.Count} pods").FirstOrDefault();
    }

    private async Task CreateAsync(string manifest, string job = "")
    {
        string text = await File.ReadAllTextAsync(Path.Combine(Tool.Repository, "tests/Hive.EndToEnd/Outages/Suite/Application", manifest));
        (await rack.KubectlAsync(text.Replace("JOB", job, StringComparison.Ordinal), "create", "--validate=false", "-f", "-")).Must();
    }
}
