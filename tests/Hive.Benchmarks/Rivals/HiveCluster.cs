using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.Benchmarks.Rivals;

internal sealed class HiveCluster(string logs) : IOrchestrator
{
    private const int DiskMebibytes = 1024;

    private readonly Rack _rack = new(
        new RackOptions(Runtime.Docker, Tool.Hive, logs) { HasTrueClocks = true, DiskMebibytes = DiskMebibytes }, Console.WriteLine);

    public IReadOnlyList<Machine> Machines => _rack.Machines;

    public async Task StartAsync(CancellationToken cancellation)
    {
        await _rack.StartAsync(cancellation);
        await Wait.UntilAsync(_rack.View.NodesProblemAsync, cancellation);
    }

    public async Task AddServiceAsync(string name, string seconds, bool isOnEachMachine)
    {
        string file = Path.Combine(logs, $"{name}.yaml");
        await File.WriteAllTextAsync(file, $$$"""
            apiVersion: apps/v1
            kind: {{{(isOnEachMachine ? "DaemonSet" : "Deployment")}}}
            metadata: {name: {{{name}}}}
            spec:
              selector: {matchLabels: {app: {{{name}}}}}
              template:
                metadata: {labels: {app: {{{name}}}}}
                spec:
                  containers: [{name: main, image: "{{{IOrchestrator.Image}}}", command: [sleep, "{{{seconds}}}"]}]
            """);
        (await _rack.HiveAsync("apply", "-f", file)).Must();
    }

    public ValueTask DisposeAsync() => _rack.DisposeAsync();
}
