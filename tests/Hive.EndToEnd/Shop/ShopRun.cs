using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Shop;

/// <summary>Runs steps on one cluster. After each, the visitor, the databases and <c>hive why</c> must agree that the shop is well.</summary>
internal sealed class ShopRun(RackOptions options, int seed, Action<string> say)
{
    /// <summary>This number of visits in a row reaches all web pods.</summary>
    private const int Sample = 9;

    /// <summary>If true, an allowed outage may have any length, and the visitor waits longer for an answer.</summary>
    public bool IsIndependentOfSpeed { get; init; }

    public int Passed { get; private set; }

    /// <summary>Throws at the first broken promise.</summary>
    public async Task RunAsync(IEnumerable<ShopStep> steps, CancellationToken cancellation)
    {
        Needs.Installed("runc", "sqlite3", "/usr/lib/postgresql");
        await using var rack = new Rack(options, say);
        await rack.StartAsync(cancellation);
        await Wait.UntilAsync(rack.View.NodesProblemAsync, cancellation);
        using var owner = new Owner(rack, say);
        try
        {
            await PlayAsync(owner, steps, cancellation);
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            say((await rack.HiveAsync("why", "-A")).All);
            say((await rack.KubectlAsync(null, "get", "pods,events", "-o", "wide", "-n", Owner.Namespace)).Output);
            throw;
        }
    }

    private static async Task<string?> VisitProblemAsync(Owner owner, Visitor visitor)
    {
        Visit? wrong = (await visitor.NextAsync(Sample)).FirstOrDefault(visit => !visit.Ok || visit.Text != owner.ExpectedAnswer);
        return wrong is null ? null : $"the visitor gets \"{wrong.Text}\" in place of \"{owner.ExpectedAnswer}\"";
    }

    private static async Task<string?> HealthProblemAsync(ClusterView view)
    {
        JsonNode? workloads = await view.GetAsync($"/apis/apps/v1/namespaces/{Owner.Namespace}/deployments");
        if (workloads?.Items().All(IsRolledOut) != true) return "a Deployment lacks ready pods";
        JsonNode? why = await view.GetAsync($"/hive/v1/why?namespace={Owner.Namespace}");
        if ($"{why?["verdict"]}" != "healthy") return $"`why` says {why?.ToJsonString()}";
        return await view.NodesProblemAsync() ?? await view.QueensProblemAsync();
    }

    /// <summary>Includes the order that was under way at the start.</summary>
    private static IEnumerable<int> OrdersOf(Visitor visitor, (TimeSpan From, TimeSpan To) time) =>
        visitor.Since(time.From).Where(visit => visit.At < time.To).SelectMany(visit => new[] { visit.Order - 1, visit.Order });

    private static bool IsRolledOut(JsonNode workload) => ((string[])["replicas", "updatedReplicas", "readyReplicas"])
        .All(count => (int?)workload["status"]?[count] == (int?)workload["spec"]!["replicas"]);

    private static async Task CheckAsync(Owner owner, Visitor visitor, bool mustServeAtOnce, CancellationToken cancellation)
    {
        if (mustServeAtOnce && await VisitProblemAsync(owner, visitor) is { } problem) Assert.Fail($"after exit code 0, {problem}");
        ClusterView view = owner.Rack.View;
        await Wait.UntilAsync(
            async () => await HealthProblemAsync(view) ?? await VisitProblemAsync(owner, visitor) ?? await HealthProblemAsync(view),
            cancellation);

        int[] lost = [.. (await visitor.LostOrdersAsync()).Except(owner.LostTimes.SelectMany(time => OrdersOf(visitor, time)))];
        Assert.True(lost.Length == 0, $"acknowledged orders are lost: {string.Join(", ", lost)}");
        ToolResult check = await owner.Rack.KubectlAsync(null, "exec", "-n", Owner.Namespace, "deployment/worker", "--", "shop", "check");
        Assert.Equal("ok", check.Must().Output.Trim());
        Assert.Empty(owner.Rack.Machines.SelectMany(machine => machine.TakeCrashes()));
    }

    private async Task PlayAsync(Owner owner, IEnumerable<ShopStep> steps, CancellationToken cancellation)
    {
        System.Net.IPAddress address = await Steps.AddressMoves.SetUpAsync(owner);
        using X509Certificate2 certificate = await owner.OpenShopAsync();
        await using var visitor =
            new Visitor(owner.Rack.Site, address, certificate, IsIndependentOfSpeed ? Poll.Limit / 2 : Caller.Timeout);
        await CheckAsync(owner, visitor, mustServeAtOnce: true, cancellation);
        var machines = new Random(seed);
        foreach (ShopStep step in steps)
        {
            cancellation.ThrowIfCancellationRequested();
            say($"== step {Passed + 1}: {step.Name}");
            TimeSpan start = Period.Now;
            await step.RunAsync(owner, owner.Rack.Machines[machines.Next(Rack.Size)]);
            await CheckAsync(owner, visitor, step.EndsServing, cancellation);
            CheckCost(step, visitor.Since(start));
            Passed++;
        }

        // The other runtimes keep the data of their engine on the same disk.
        if (options.Runtime == Runtime.Process) Fates.FateTable.MustCover(owner.Rack.Machines);
    }

    private void CheckCost(ShopStep step, Visit[] visits)
    {
        Visit[] failed = [.. visits.Where(visit => !visit.Ok)];
        say($"{failed.Length} of {visits.Length} orders failed");
        if (failed.Length == 0) return;
        double seconds = (failed[^1].At - failed[0].At).TotalSeconds;
        bool isAllowed = step.OutageSeconds > 0 && (IsIndependentOfSpeed || seconds <= step.OutageSeconds);
        Assert.True(isAllowed, $"orders failed for {seconds:0.0} s, and {step.Name} may cost {step.OutageSeconds} s: {failed[0].Text}");
    }
}
