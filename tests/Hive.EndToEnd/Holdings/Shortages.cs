using System.Net;
using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Holdings;

/// <summary>Tries to use up what a node has. These steps run while the cluster is young, because kubectl has the true time.</summary>
internal sealed class Shortages(AgingMachine cluster)
{
    private const string Space = "blog", Editor = "ed";
    private const int FinishedPods = 6, RootMebibytes = 100;

    /// <summary>A confined editor leaves more finished pods than the quota allows running ones. The census then looks at them.</summary>
    public async Task LeaveFinishedPodsAsync(Func<Task> takeCensus)
    {
        await cluster.CreateAsync("/api/v1/namespaces", $$$"""{"metadata": {"name": "{{{Space}}}"}}""");
        await cluster.Client.UntilNamespaceIsFilledAsync(Space);
        await cluster.HiveAsync("kubeconfig", "--user", Editor, "--role", "edit", "-n", Space, "--confine");
        await cluster.CreateAsync($"/api/v1/namespaces/{Space}/resourcequotas", """
            {"metadata": {"name": "small"}, "spec": {"hard": {"pods": "2", "limits.memory": "256Mi"}}}
            """);
        long freeBefore = FreeMebibytes();

        for (int number = 0; number < FinishedPods; number++) await RunGreedyPodAsync($"greedy-{number}");

        await takeCensus();
        await Poll.UntilAsync(
            () => freeBefore - FreeMebibytes() < RootMebibytes,
            () => $"the census finds that finished pods keep {freeBefore - FreeMebibytes()} MiB of the disk");
        await cluster.Client.UntilSaysAsync($"/api/v1/namespaces/{Space}/pods/greedy-0", "Succeeded");
        ToolResult log = await cluster.KubectlAsync(null, "logs", "greedy-0", "-n", Space);
        Assert.Contains("done", log.Must().Output, StringComparison.Ordinal);
        await cluster.DeleteAsync($"/api/v1/namespaces/{Space}");
        await cluster.Client.UntilGoneAsync($"/api/v1/namespaces/{Space}");
    }

    /// <summary>Another network takes the node's CIDR for a time. The scheduler must learn of the shortage, and of its end.</summary>
    public async Task TakeAllAddressesAsync()
    {
        const string Pod = ClusterApi.Core + "/pods/waiting", Taint = "hive.io/cannot-start-pods";
        string node = $"/api/v1/nodes/{cluster.Machine.Node}";
        var range = IPNetwork.Parse($"{(await cluster.Client.UntilAsync(node, ClusterApi.IsReady, "it is ready"))["spec"]!["podCIDR"]}");
        byte[] middle = range.BaseAddress.GetAddressBytes();
        middle[^1] = 128;
        IPAddress[] halves = [range.BaseAddress, new(middle)];
        string ChangeRoutes(string verb) => string.Join("; ", halves.Select(half => $"ip route {verb} {half}/25 dev lo"));
        static bool IsTainted(JsonNode node) => $"{node["spec"]!["taints"]}".Contains(Taint, StringComparison.Ordinal);

        (await cluster.Machine.RunAsync(ChangeRoutes("add"))).Must();
        await cluster.CreateAsync(ClusterApi.Core + "/pods", $$"""
            {"metadata": {"name": "waiting"}, "spec": {{Chores.SpecOf("echo done", "Never")}}}
            """);
        JsonNode tainted = await cluster.Client.UntilAsync(node, IsTainted, "the node has its taint");
        Assert.Contains("all addresses", $"{tainted.Condition("CannotStartPods")!["message"]}", StringComparison.Ordinal);

        (await cluster.Machine.RunAsync(ChangeRoutes("delete"))).Must();
        await cluster.Client.UntilSaysAsync(Pod, "Succeeded");
        await cluster.Client.UntilAsync(node, one => !IsTainted(one), "the taint is gone");
        await cluster.DeleteAsync(Pod);
        await cluster.Client.UntilGoneAsync(Pod);
    }

    private async Task RunGreedyPodAsync(string name)
    {
        string script = $"head -c 50m /dev/zero >/memory/file; head -c {RootMebibytes}m /dev/zero >/file; echo done";
        JsonNode spec = JsonNode.Parse(Chores.SpecOf(script, "Never", """[{"name": "memory", "emptyDir": {"medium": "Memory"}}]"""))!;
        spec["containers"]![0]!["resources"] = JsonNode.Parse("""{"limits": {"memory": "256Mi"}}""");
        string pod = $$"""{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "{{name}}"}, "spec": {{spec}}}""";
        static bool IsFree(JsonNode quota) => $"{quota["status"]?["used"]?["pods"]}" == "0";

        await cluster.Client.UntilAsync($"/api/v1/namespaces/{Space}/resourcequotas/small", IsFree, "the quota has room");
        (await cluster.KubectlAsync(pod, "--as", Editor, "create", "--validate=false", "-n", Space, "-f", "-")).Must();
        await cluster.Client.UntilSaysAsync($"/api/v1/namespaces/{Space}/pods/{name}", "Succeeded");
    }

    private long FreeMebibytes() => new DriveInfo(cluster.Machine.Disk).AvailableFreeSpace >> 20;
}
