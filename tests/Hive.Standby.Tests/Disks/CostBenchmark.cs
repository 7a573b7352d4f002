using System.Diagnostics;
using System.Globalization;

namespace Hive.Standby.Tests.Disks;

/// <summary><c>./test standby-costs</c>. Primary and standby share the disk of <c>/var/tmp</c>, and there is no network.</summary>
internal static class CostBenchmark
{
    private const string Disk = "/var/tmp";
    private const int IdleVolumes = 20, PgbenchSeconds = 20, PgbenchTrials = 3;

    private static readonly Dictionary<string, Func<Task>> Parts = new()
    {
        ["pgbench"] = ComparePgbenchAsync,
        ["1GB"] = () => MeasureTransferAsync(1),
        ["10GB"] = () => MeasureTransferAsync(10),
        ["idle"] = MeasureIdleAsync,
    };

    public static async Task<int> Main(string[] arguments)
    {
        if (!arguments.All(Parts.ContainsKey) || !Environment.IsPrivilegedProcess)
        {
            await Console.Error.WriteLineAsync($"usage, as root: ./test standby-costs [{string.Join('|', Parts.Keys)}]...");
            return 2;
        }
        foreach (string part in arguments.Length > 0 ? arguments : [.. Parts.Keys]) await Parts[part]();
        return 0;
    }

    private static async Task ComparePgbenchAsync()
    {
        using var pair = new ReplicaPair(Disk) { Bytes = 2L << 30 };
        await pair.StartAsync();
        string folder = Directory.CreateDirectory(Path.Combine(pair.Home, "plain")).FullName;
        await PgbenchAsync(folder, "-q -i -s 10");
        await PgbenchAsync(pair.PrimaryStore.Folder, "-q -i -s 10");

        List<double> ratios = [];
        while (ratios.Count < PgbenchTrials)
        {
            // A trial does not pay for the transfer of earlier writes.
            await TimeRoundAsync(pair);
            double plain = await MeasureRateAsync(folder);
            Task<double> copied = MeasureRateAsync(pair.PrimaryStore.Folder);
            double longest = await SendUntilAsync(pair, copied);
            double rate = await copied;
            ratios.Add(rate / plain);
            Console.WriteLine($"{plain:0}/s in a folder, {rate:0}/s with a standby. The longest transfer took {longest:0.0} s");
        }
        Console.WriteLine($"pgbench, 8 clients: {ratios.Order().ElementAt(PgbenchTrials / 2):0.00} of a folder's rate, as the median");
    }

    /// <summary>Returns the seconds of the longest round.</summary>
    private static async Task<double> SendUntilAsync(ReplicaPair pair, Task work)
    {
        double longest = 0;
        using var period = new PeriodicTimer(TimeSpan.FromSeconds(StandbyLimits.SnapshotEverySeconds));
        while (await period.WaitForNextTickAsync() && !work.IsCompleted) longest = Math.Max(longest, await TimeRoundAsync(pair));
        return longest;
    }

    private static async Task<double> MeasureRateAsync(string folder)
    {
        string output = await PgbenchAsync(folder, $"-c 8 -T {PgbenchSeconds}");
        return double.Parse(output.Split("tps = ")[1].Split(' ')[0], CultureInfo.InvariantCulture);
    }

    private static Task<string> PgbenchAsync(string folder, string options) => ReplicaPair.ShellAsync(folder, $$"""
        PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
        export PGHOST=@hive-standby-$$
        run() { setpriv --reuid postgres --regid postgres --clear-groups "$@"; }
        chown postgres .
        [ -d db ] || run initdb --no-locale --no-sync db >/dev/null
        sync -f .
        run pg_ctl -s -D db -l log -o "-h '' -k $PGHOST" start
        trap 'run pg_ctl -s -D db stop' EXIT
        run pgbench {{options}} postgres
        """);

    private static async Task MeasureTransferAsync(int gigabytes)
    {
        using var pair = new ReplicaPair(Disk) { Bytes = (gigabytes + 1L) << 30 };
        await pair.StartAsync();
        for (int part = 0; part < gigabytes; part++)
        {
            await pair.RunAsync($"head -c 1000000000 /dev/zero | split -b 10000000 - {part}-");
            await TimeRoundAsync(pair);
        }
        await pair.RunAsync("for file in 0-*; do dd if=/dev/urandom of=$file bs=8k count=1 seek=7 conv=notrunc status=none; done");
        double seconds = await TimeRoundAsync(pair);
        Console.WriteLine($"800 KiB changed in {gigabytes} GB: {pair.LastStreamBytes >> 10} KiB sent in {seconds:0.00} s");
    }

    private static async Task MeasureIdleAsync()
    {
        List<ReplicaPair> pairs = [];
        try
        {
            long before = KernelBytes() + GC.GetTotalMemory(forceFullCollection: true);
            while (pairs.Count < IdleVolumes)
            {
                pairs.Add(new ReplicaPair(Disk) { Bytes = 1L << 30 });
                await pairs[^1].StartAsync();
            }
            double memory = (KernelBytes() + GC.GetTotalMemory(forceFullCollection: true) - before) / (2.0 * IdleVolumes);
            double disk = pairs.Average(pair => pair.PrimaryStore.Image.UsedBytes);
            Console.WriteLine($"each of {IdleVolumes} idle volumes, on one node: {memory / 1048576:0.0} MiB of memory without the page "
                + $"cache, and {disk / 1048576:0.0} MiB of disk");
        }
        finally
        {
            pairs.ForEach(pair => pair.Dispose());
        }
    }

    private static long KernelBytes() => File.ReadLines("/proc/meminfo")
        .Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
        .Where(words => words[0] is "Slab" or "Percpu" or "VmallocUsed")
        .Sum(words => long.Parse(words[1], CultureInfo.InvariantCulture) << 10);

    private static async Task<double> TimeRoundAsync(ReplicaPair pair)
    {
        long began = Stopwatch.GetTimestamp();
        await pair.RoundAsync();
        Assert.Null(pair.Primary.Report!.Problem ?? pair.Primary.Report.TransferProblem);
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }
}
