using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Holdings;

/// <summary>One machine with little memory and a small disk. The census follows each round, and the clock then advances.</summary>
internal sealed class YearsRun(BedContext context) : TestBed
{
    private const int MemoryMebibytes = 512, DiskMebibytes = 1024, UsualPods = 250, UsualStaying = 1000;

    /// <summary>The machine's second disk has only the backups.</summary>
    private const int BackupMebibytes = 2048;

    /// <summary>After half as many pods, all that is kept has reached its bound.</summary>
    private const int PodsThatFillAll = 10_000;

    /// <summary>The usual history of the store is full only after half time.</summary>
    private const string HistoryMebibytes = "16";

    /// <summary>With fewer counts, a quarter of the run would not have each step.</summary>
    private static readonly int FewestCounts = 4 * YearStep.All.Count(step => step.IsDrawn);

    /// <summary>The usual run then has ten years.</summary>
    private static readonly TimeSpan RoundTakes = TimeSpan.FromDays(13);

    /// <summary>Low bounds, so that a run reaches them before half time.</summary>
    private static readonly (string, string)[] Settings =
    [
        ("nodeTimeout", ClusterApi.LongNodeTimeout), ("timelineSize", "8Mi"), ("keptLogsSize", "8Mi"), ("backupsKept", "2"),
    ];

    private readonly Rack _rack = new(OptionsOf(context), context.Say);
    private readonly List<Amount[]> _counts = [];
    private AgingMachine? _cluster;

    public Chores Chores { get; private set; } = null!;

    public Shortages Shortages => new(Cluster);

    public int PodsOfStep => context.Call.Get(YearsSuite.Pods) ?? UsualPods;

    private int Staying => context.Call.Get(YearsSuite.Staying) ?? UsualStaying;

    private AgingMachine Cluster => _cluster!;

    public override async Task StartAsync()
    {
        await _rack.FoundAsync(context.Cancellation);
        _cluster = new AgingMachine(_rack, context.Cancellation);
        await Cluster.Client.UntilNodesAreReadyAsync(1);
        await Cluster.HiveAsync("kv", "retention", "--free-mib", HistoryMebibytes);
        Chores = new Chores(Cluster, Staying);
        await Chores.SetUpAsync();
    }

    public override async Task<Shortfall[]> PlayAsync(Round round)
    {
        Move move = round.Moves.Single();
        await ((YearStep)move.Step).RunAsync(this, new Random(move.Seed ?? 0));
        await TakeCensusAsync();
        await Poll.UntilAsync(() => ScratchFolders().Length == 0, () => $"the census finds {ScratchFolders().Length} scratch volumes");
        Assert.Empty(Cluster.Machine.TakeCrashes());

        _counts.Add(await CountAsync());
        context.Say($"day {Cluster.Age.Days}, {Chores.FinishedPods} finished pods: {Tally.Describe(_counts[^1])}");
        await Cluster.AdvanceAsync(RoundTakes);
        return [];
    }

    /// <summary>After a start, the journal must not have the pods of the past.</summary>
    public async Task RestartDroneAsync()
    {
        const long CompactedAbove = 1 << 20, BytesOfPod = 8 << 10;
        await Chores.RestartAsync(Trouble.DroneStopped);
        long bytes = new FileInfo(Path.Combine(Cluster.Holdings.DroneFolder, "journal", "drone.journal")).Length;
        long bound = CompactedAbove + (BytesOfPod * (Staying + Chores.Batch));
        Assert.True(bytes <= bound, $"the census finds a journal of {bytes} bytes, and its pods explain {bound}");
    }

    public override Task FinishAsync()
    {
        if (_counts.Count < FewestCounts) return Task.CompletedTask;
        bool IsJudged(Amount amount) => !amount.FillsSlowly || Chores.FinishedPods >= PodsThatFillAll;

        string[] grown = [.. Tally.FindGrowth([.. _counts.Select(count => count.Where(IsJudged).ToArray())])];
        Assert.True(grown.Length == 0, $"the machine holds more than at half time:\n{string.Join('\n', grown)}");
        return Task.CompletedTask;
    }

    public override Task TakeCensusAsync() => Census.MustBeCleanAsync(Cluster.Client, [Cluster.Holdings], context.Cancellation);

    public override async ValueTask DisposeAsync()
    {
        _cluster?.Dispose();
        await _rack.DisposeAsync();
    }

    private static RackOptions OptionsOf(BedContext context) => context.Call.RackOptions(context.Logs) with
    {
        Settings = Settings,
        DiskMebibytes = DiskMebibytes,
        QueenMebibytes = BackupMebibytes,
        MemberMemoryMebibytes = MemoryMebibytes,
    };

    /// <summary>The run has no other claims.</summary>
    private string[] ScratchFolders() =>
        [.. Cluster.Holdings.NamesIn("claims").Where(name => name.StartsWith("pvc-", StringComparison.Ordinal))];

    private async Task<Amount[]> CountAsync()
    {
        NodeHoldings node = Cluster.Holdings;
        MachineProcess[] processes = [.. node.Processes()];
        MachineProcess queen = processes.First(one => one.Is(Machine.Queen)), drone = processes.First(one => one.Is(Machine.Drone));
        string rules = (await Cluster.Machine.RunAsync("nft list ruleset")).Must().Output;
        (long queenKibibytes, long queenFiles) = await MeasureAsync(Path.Combine(Cluster.Machine.Disk, SiteCluster.Queen));
        (long droneKibibytes, long droneFiles) = await MeasureAsync(node.DroneFolder);
        string[] keys = await Cluster.ListKeysAsync();
        HoldingTable.MustCover(keys);
        return
        [
            new("rules", rules.Count('\n')),
            new("mounts", node.Mounts().Count()),
            new("cgroups", node.Cgroups().Count()),
            new("processes", processes.Length, Noise: 4),
            new("zombies", processes.Count(one => one.IsZombie), Noise: 2),
            new("open files", queen.OpenFiles + drone.OpenFiles, Noise: 10),
            new("MiB of memory", (queen.AnonymousBytes + drone.AnonymousBytes) >> 20) { FillsSlowly = true },
            new("KiB of the queen", queenKibibytes) { FillsSlowly = true },
            new("KiB of the drone", droneKibibytes) { FillsSlowly = true },
            new("files", queenFiles + droneFiles) { FillsSlowly = true },
            new("stored keys", keys.Length) { FillsSlowly = true },
        ];
    }

    /// <summary>du fails if a file goes during the count, and still prints the sum.</summary>
    private async Task<(long Kibibytes, long Files)> MeasureAsync(string folder)
    {
        ToolResult result = await Cluster.Machine.RunAsync($"du -sxk {folder} | cut -f 1; du -sx --inodes {folder} | cut -f 1");
        long[] sums = [.. result.Must().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(long.Parse)];
        return (sums[0], sums[1]);
    }
}
