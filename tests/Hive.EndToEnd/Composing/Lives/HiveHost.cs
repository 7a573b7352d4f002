using System.Text.RegularExpressions;
using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Composing.Lives;

/// <summary>The project on a cluster. Its owner restarts no service, and follows only the commands that Hive prints.</summary>
internal sealed partial class HiveHost(Rack rack, SiteProject project, BedContext context) : IProjectHost
{
    public string Name => "Hive";

    public string Address => Site.Address(rack.Machines[0].Number);

    public bool PromisesReadiness => true;

    public async Task UpAsync(bool pulls)
    {
        string apply = $"apply -f {project.Folder} --remove-orphans --wait --settle 2s --timeout 2m" + (pulls ? " --pull" : "");
        ToolResult result = await TypeAsync(apply);
        if (result.ExitCode != 0 && MoveCommand().Match(result.Error) is { Success: true } move)
        {
            (await TypeAsync(move.Value)).Must();
            result = await TypeAsync(apply);
        }
        result.Must();
    }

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

    private async Task<Machine> FindBackendAsync()
    {
        string[] words = ["get", "pods", "-n", "site", "-l", "compose.hive.io/service=php", "-o", "jsonpath={.items[0].spec.nodeName}"];
        string node = (await rack.KubectlAsync(null, words)).Must().Output;
        return rack.Machines.Single(machine => machine.Node == node);
    }

    private async Task<ToolResult> TypeAsync(string line)
    {
        ToolResult result = await rack.HiveAsync(line.Split(' '), TimeSpan.FromMinutes(5));
        context.Say($"hive {line}: exit code {result.ExitCode}\n{result.Error}".TrimEnd());
        return result;
    }

    [GeneratedRegex(@"volume move \S+ -n \S+ --to [\w-]+")]
    private static partial Regex MoveCommand();
}
