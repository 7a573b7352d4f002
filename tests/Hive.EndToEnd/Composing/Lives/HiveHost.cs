using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Composing.Lives;

/// <summary>The project on a cluster. Its owner restarts no service to mend it, and follows only the commands that Hive prints.</summary>
internal sealed partial class HiveHost(Rack rack, SiteProject project, BedContext context) : IProjectHost
{
    /// <summary>A machine that is off, so that the visitor calls another one.</summary>
    private Machine? _avoided;

    public string Name => "Hive";

    public string Address => Site.Address(rack.Machines.First(machine => machine != _avoided).Number);

    public bool PromisesReadiness => true;

    public async Task UpAsync(bool pulls)
    {
        string flags = "--wait --settle 2s --timeout 2m" + (pulls ? " --pull" : "");
        ToolResult result = await ApplyAsync(flags);
        if (result.ExitCode != 0 && MoveCommand().Match(result.Error) is { Success: true } move)
        {
            (await TypeAsync(move.Value)).Must();
            result = await ApplyAsync(flags);
        }
        result.Must();
    }

    public Task<ToolResult> ApplyAsync(string flags) => TypeAsync($"apply -f {project.Folder} --remove-orphans {flags}".TrimEnd());

    /// <summary>Makes nginx ask for the names of its backends again.</summary>
    public async Task RestartAsync(string services) =>
        (await TypeAsync($"restart --compose {project.Folder} {services} --wait --settle 0s")).Must();

    public async Task KillAsync(string pattern)
    {
        foreach (Machine machine in rack.Machines) await machine.RunAsync($"pkill -KILL -f '{pattern}'");
    }

    public async Task StartProxyAsync() => (await TypeAsync($"apply -f {project.ProxyFolder} --wait --settle 2s --timeout 2m")).Must();

    public async Task DownAsync() => (await TypeAsync($"delete -f {project.Folder}")).Must();

    public async Task CrashAsync()
    {
        Machine machine = await FindBackendAsync();
        (await machine.RunAsync("pkill -KILL php-fpm")).Must();
    }

    public async Task RebootAsync()
    {
        await rack.AllSufferAsync(Trouble.PowerOff, () => Task.CompletedTask);
        await Wait.UntilAsync(rack.View.NodesProblemAsync, context.Cancellation);
    }

    /// <summary>The drain may report pods that local volumes hold on the node. The backend has none.</summary>
    public async Task DrainAsync()
    {
        Machine machine = await FindBackendAsync();
        await TypeAsync($"node drain {machine.Node} --delete-emptydir-data --timeout 20");
        (await TypeAsync($"node uncordon {machine.Node}")).Must();
    }

    /// <summary>Cuts the power of the backend's machine. It stays off during <paramref name="judge"/>, unless it has a volume.</summary>
    public async Task LoseBackendAsync(Func<Task> judge)
    {
        string[] holders = await ListAsync("persistentvolumes", "{..nodeAffinity..values[*]}");
        Machine first = await FindBackendAsync();
        if (holders.Contains(first.Node)) await DrainAsync();
        Machine lost = await FindBackendAsync();
        _avoided = lost;
        rack.View.Avoid(lost.Number);
        await lost.SufferAsync(Trouble.PowerOff, holders.Contains(lost.Node) ? () => Task.CompletedTask : judge);
        await Wait.UntilAsync(rack.View.NodesProblemAsync, context.Cancellation);
        _avoided = null;
    }

    /// <summary>Returns all that the role <c>view</c> can read in the project's namespace.</summary>
    public async Task<string> ReadAsViewerAsync()
    {
        string kinds = "deployments,jobs,pods,services,configmaps,pvc,networkpolicies,events";

        // The ReplicaSets of an earlier release stay as they are, for a rollback.
        if (!context.Call.Has(LivesSuite.Release)) kinds += ",replicasets";
        return (await rack.KubectlAsync(null, "get", kinds, "-n", "site", "-o", "json")).Must().Output;
    }

    private async Task<Machine> FindBackendAsync()
    {
        string[] nodes = [];
        async Task<string?> FindAsync()
        {
            JsonNode? pods = await rack.View.GetAsync("/api/v1/namespaces/site/pods?labelSelector=compose.hive.io/service=php");
            var running = (pods?.Items() ?? []).Where(pod => pod.IsReady() && pod["metadata"]!["deletionTimestamp"] is null);
            nodes = [.. running.Select(pod => $"{pod["spec"]!["nodeName"]}")];
            return nodes.Length > 0 ? null : "no backend is ready";
        }

        await Wait.UntilAsync(FindAsync, context.Cancellation);
        return rack.Machines.Single(machine => machine.Node == nodes[0]);
    }

    private async Task<string[]> ListAsync(string kind, string path) =>
        (await rack.KubectlAsync(null, "get", kind, "-o", $"jsonpath={path}")).Must().Output.Split(' ');

    private async Task<ToolResult> TypeAsync(string line)
    {
        ToolResult result = await rack.HiveAsync(line.Split(' '), TimeSpan.FromMinutes(5));
        context.Say($"hive {line}: exit code {result.ExitCode}\n{result.Error}".TrimEnd());
        return result;
    }

    [GeneratedRegex(@"volume move \S+ -n \S+ --to [\w-]+")]
    private static partial Regex MoveCommand();
}
