using Hive.TestKit;
using Xunit;

namespace Hive.Peers.Programs;

/// <summary>A queen and a drone, and a folder in which other people's programs run with the administrator's kubeconfig.</summary>
[Collection(nameof(Workbench))]
public abstract class Workbench : IAsyncLifetime
{
    private readonly List<(System.Diagnostics.Process Process, Task Logs)> _servers = [];

    protected static string Installed =>
        Environment.GetEnvironmentVariable("HIVE_PROGRAMS") ?? throw new InvalidOperationException("run ./test peers programs");

    protected TestCluster Cluster { get; private set; } = null!;

    /// <summary>Has a copy of the folder <c>files</c>.</summary>
    protected string Folder => Path.Combine(Cluster.Folder, "bench");

    protected Dictionary<string, string> Variables { get; } = [];

    public async Task InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        (await Tool.RunAsync("cp", ["-r", Path.Combine(Tool.Repository, "tests/Hive.Peers/Programs/files"), Folder])).Must();
        (Variables["HOME"], Variables["KUBECONFIG"], Variables["LC_ALL"]) = (Folder, Cluster.Kubeconfig, "C.UTF-8");
    }

    public async Task DisposeAsync()
    {
        foreach (var (process, logs) in _servers)
        {
            process.Kill(entireProcessTree: true);
            await logs;
            process.Dispose();
        }
        if (Cluster is not null) await Cluster.DisposeAsync();
    }

    /// <param name="line">A program and its arguments, none of which has a space.</param>
    protected Task<ToolResult> TryAsync(string line) => Tool.RunAsync(line.Split(' ')[0], line.Split(' ')[1..], Variables, folder: Folder);

    protected async Task<string> RunAsync(string line) => (await TryAsync(line)).Must().Output.Trim();

    /// <summary>Starts a server. Its output is kept with the cluster's logs under this name.</summary>
    protected void Start(string name, string line)
    {
        var process = Tool.Start(line.Split(' ')[0], line.Split(' ')[1..], Variables, Folder);
        _servers.Add((process, Tool.KeepOutputAsync(process, Cluster.Folder, name)));
    }

    /// <summary>Starts the StatefulSet <c>shell</c>, and waits for its pod <c>shell-0</c>.</summary>
    protected async Task StartShellAsync()
    {
        await RunAsync("kubectl apply -f shell.yaml");
        await Cluster.Client.UntilAsync($"{ClusterApi.Core}/pods/shell-0", pod => pod.IsReady(), "it is ready");
    }
}
