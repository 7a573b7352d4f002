using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Hive.TestKit;

namespace Hive.Benchmarks.Scale;

/// <summary>
/// Runs <see cref="SimulatedDrones"/> in a process of their own. Otherwise the clients that measure
/// would wait for the threads and the garbage collector of thousands of drones.
/// </summary>
internal sealed class DroneProcess(Process process) : IAsyncDisposable
{
    public const string Name = "scale-drones";

    private const int DronesTogether = 16, NetworksTogether = 2;
    private const string Networks = "networks", Count = "count", Return = "return";

    /// <summary>
    /// Thousands of drones make much garbage. With Hive's own settings, the process would do little else than collect it. On a full
    /// machine the compiler also never replaces the slow code with which it takes profiles. Environment variables would not win over
    /// the program's own file of settings.
    /// </summary>
    private static readonly string Runtime = Path.Combine(AppContext.BaseDirectory, "Scale", "drones.runtimeconfig.json");

    /// <summary>Without tiers, the framework's precompiled code would never be optimized.</summary>
    private static readonly Dictionary<string, string> Tiered = new() { ["DOTNET_TieredCompilation"] = "1" };

    public int Id => process.Id;

    /// <summary>Returns at once. The first answer comes when all drones have sessions.</summary>
    public static DroneProcess Start(TestCluster cluster, int count)
    {
        Process process = Tool.Start("dotnet",
        [
            "exec", "--runtimeconfig", Runtime, typeof(DroneProcess).Assembly.Location,
            Name, cluster.Pki, $"{count}", .. cluster.Queens.Select(queen => $"{cluster.Api(queen)}"),
        ], Tiered);
        _ = process.StandardError.BaseStream.CopyToAsync(Console.OpenStandardError());
        return new DroneProcess(process);
    }

    /// <summary>The other side: answers each line of the input with the counts, until the input ends.</summary>
    public static async Task<int> ServeAsync(string pki, string count, string[] queens, CancellationToken cancellation)
    {
        await using SimulatedDrones drones = await SimulatedDrones.StartAsync(
            pki, [.. queens.Select(queen => new Uri(queen))], int.Parse(count, CultureInfo.InvariantCulture), DronesTogether, cancellation);
        while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } order)
        {
            if (order == Networks) await drones.StartNetworksAsync(NetworksTogether, cancellation);
            if (order == Return) await drones.ReturnAsync(cancellation);
            Console.WriteLine(JsonSerializer.Serialize(drones.Counts));
        }
        return 0;
    }

    public Task<DroneCounts> CountAsync(CancellationToken cancellation) => AskAsync(Count, cancellation);

    /// <inheritdoc cref="SimulatedDrones.StartNetworksAsync"/>
    public Task<DroneCounts> StartNetworksAsync(CancellationToken cancellation) => AskAsync(Networks, cancellation);

    /// <inheritdoc cref="SimulatedDrones.ReturnAsync"/>
    public Task<DroneCounts> ReturnAsync(CancellationToken cancellation) => AskAsync(Return, cancellation);

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
    }

    private async Task<DroneCounts> AskAsync(string order, CancellationToken cancellation)
    {
        await process.StandardInput.WriteLineAsync(order);
        string line = await process.StandardOutput.ReadLineAsync(cancellation) ?? throw new IOException("the drones' process has ended");
        return JsonSerializer.Deserialize<DroneCounts>(line)!;
    }
}
