using System.Diagnostics;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.Benchmarks.Rivals;

/// <summary><c>./test rivals</c> measures an idle machine and the start of a service, beside Docker Swarm and Nomad.</summary>
internal static class RivalComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks rivals
                 an idle machine with Docker, and the start of a service, beside Docker Swarm and the Nomad on the PATH
        """;

    private const int Rounds = 5, ContainersOnMachine = 3;

    /// <summary>The arguments of <c>sleep</c> begin with these digits, by which a service's process is found.</summary>
    private const string LongSleep = "9999";

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(30), Window = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    public static async Task<int> RunAsync(CancellationToken cancellation)
    {
        Needs.Root();
        Needs.Installed("dockerd", "nomad");
        string logs = Path.Combine(Tool.Repository, "artifacts", "rivals", $"{Environment.ProcessId}");
        string nomad = (await Tool.RunAsync("sh", ["-c", "command -v nomad"])).Must().Output.Trim();
        (string Name, Func<string, IOrchestrator> Create)[] sides =
        [
            ("Hive", folder => new HiveCluster(folder)),
            ("Swarm", folder => new SwarmCluster(folder)),
            ("Nomad", folder => new NomadCluster(nomad, folder)),
        ];
        var table = new FigureTable([.. sides.Select(side => side.Name)]);
        for (int side = 0; side < sides.Length; side++)
        {
            Console.WriteLine($"starting {sides[side].Name}");
            await using IOrchestrator cluster = sides[side].Create(Path.Combine(logs, sides[side].Name));
            await cluster.StartAsync(cancellation);
            await MeasureAsync(cluster, (row, value) => table.Add(row, side, value), cancellation);
        }
        table.Print();
        return 0;
    }

    private static async Task MeasureAsync(IOrchestrator cluster, Action<string, double> add, CancellationToken cancellation)
    {
        for (int number = 0; number < ContainersOnMachine; number++) await StartServiceAsync(cluster, number, isOnEachMachine: true);
        await Task.Delay(Settling, cancellation);
        for (int round = 0; round < Rounds; round++) await MeasureIdleAsync(cluster, add, cancellation);
        for (int round = 0; round < Rounds; round++)
        {
            TimeSpan took = await StartServiceAsync(cluster, ContainersOnMachine + round, isOnEachMachine: false);
            add("a new service runs, s", took.TotalSeconds);
            await Task.Delay(Settling / Rounds, cancellation);
        }
    }

    private static async Task MeasureIdleAsync(IOrchestrator cluster, Action<string, double> add, CancellationToken cancellation)
    {
        MachineProcess[] processes = [.. ProcessesOf(cluster).Where(IsOverhead)];
        long[] before = [.. processes.Select(process => process.ProcessorTicks)];
        await Task.Delay(Window, cancellation);
        ILookup<string, long> ticks = processes.Zip(before)
            .ToLookup(pair => KindOf(pair.First), pair => Math.Max(0, pair.First.ProcessorTicks - pair.Second));

        static double PercentOf(long ticks) => 100 * (Tick * ticks / Window) / Rack.Size;
        Console.WriteLine($"% of a core: {string.Join(", ", ticks.Select(kind => $"{kind.Key} {PercentOf(kind.Sum()):0.00}"))}");
        add("idle, % of a core", PercentOf(ticks.Sum(kind => kind.Sum())));
        add("idle, anonymous MiB", (double)(processes.Sum(process => process.AnonymousBytes) >> 20) / Rack.Size);
    }

    /// <summary>Returns the time from the start of the command until the service's processes exist.</summary>
    private static async Task<TimeSpan> StartServiceAsync(IOrchestrator cluster, int number, bool isOnEachMachine)
    {
        string seconds = $"{LongSleep}{number}";
        int Running() => ProcessesOf(cluster).Count(process => process.Command is ["sleep", var argument, ..] && argument == seconds);

        long began = Stopwatch.GetTimestamp();
        Task adding = cluster.AddServiceAsync($"service-{number}", seconds, isOnEachMachine);
        await Poll.UntilAsync(() => adding.IsFaulted || Running() == (isOnEachMachine ? Rack.Size : 1), "the service runs");
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        await adding;
        return took;
    }

    private static IEnumerable<MachineProcess> ProcessesOf(IOrchestrator cluster) =>
        cluster.Machines.SelectMany(machine => MachineProcess.ListIn($"{machine.Root}/proc"));

    /// <summary>All but the services, and the script that stands in for the machine's systemd.</summary>
    private static bool IsOverhead(MachineProcess process) => process.Status["Name"] is not ("sleep" or "bash" or "boot");

    private static string KindOf(MachineProcess process) =>
        process.Is(Machine.Queen) ? Machine.Queen : process.Is(Machine.Drone) ? Machine.Drone : process.Status["Name"];
}
