using Hive.Jepsen.Checkers;
using Hive.Jepsen.Histories;
using Hive.Jepsen.Members;
using Hive.Jepsen.Nemeses;
using Hive.Jepsen.Runs;
using Hive.Jepsen.Workloads;
using Xunit;

namespace Hive.Jepsen.Tests;

public sealed class MatrixTests : IDisposable
{
    private const string Build = "abc";
    private static readonly Verdict Valid = new("checker", [], "");
    private static readonly LedgerLine Line = new("set", "kill", 3, 3600, 1, 100, 10, 2, 1, 1.5, 0.5, "valid", Build, "");

    private readonly string _store = Directory.CreateTempSubdirectory("hive-jepsen-store-").FullName;
    private readonly List<RunOptions> _run = [];

    private RunOptions Options => new()
    {
        Hive = "hive",
        Store = _store,
        Ledger = Path.Combine(_store, "runs.tsv"),
        Time = TimeSpan.FromSeconds(20),
    };

    public void Dispose() => Directory.Delete(_store, recursive: true);

    private Task<RunResult> Ran(RunOptions options, Verdict verdict)
    {
        _run.Add(options);
        return Task.FromResult(new RunResult(options, _store, "",
            [new Operation(0, 0, "k", new Hive.Jepsen.Histories.Action.Write(1), Outcome.Ok, 0, 1)], [], [], verdict,
            TimeSpan.FromSeconds(1), []));
    }

    private static bool NeedsDrones(string nemesis) => NemesisCatalog.Needs([nemesis]).HasFlag(MemberNeeds.Drones);

    [Fact]
    public void Long_matrix_combines_every_workload_with_every_possible_fault()
    {
        RunOptions[] cells = [.. Matrix.Cells("long", Options)];
        foreach (string workload in WorkloadCatalog.Names)
        {
            string[] kinds = [.. NemesisCatalog.Names.Where(
                n => n != NemesisCatalog.None && (workload == "deployments" || !NeedsDrones(n)))];
            Assert.Equal(kinds.Order(), cells.Where(c => c.Workload == workload).Select(c => c.Nemesis).Order());
        }
        Assert.All(cells, c => Assert.True(c.Members == 3 && c.Time == Options.Time));
    }

    [Fact]
    public void First_rounds_of_the_long_matrix_contain_every_workload_and_queen_fault()
    {
        RunOptions[] first = [.. Matrix.Cells("long", Options).Take(4 * WorkloadCatalog.Names.Count)];
        Assert.Equal(WorkloadCatalog.Names.Order(), first.Select(c => c.Workload).Distinct().Order());
        Assert.Empty(NemesisCatalog.Names.Where(n => n != NemesisCatalog.None && !NeedsDrones(n))
            .Except(first.SelectMany(c => c.Nemeses).SelectMany(track => track)));
    }

    [Fact]
    public void Ten_composed_runs_and_those_of_engines_and_upgrade_are_on_five_members()
    {
        RunOptions[] cells = [.. Matrix.Cells("composed", Options)];
        Assert.Equal(12, cells.Length);
        Assert.Equal(WorkloadCatalog.Names.Order(), cells.Select(c => c.Workload).Distinct().Order());
        Assert.All(cells, c => Assert.True(c.Members == 5 && c.Nemeses.Count > 1 && c.Time == Options.Time));
    }

    [Fact]
    public void Composed_runs_use_every_fault_and_damage_data_in_only_one_track()
    {
        for (int seed = 1; seed < 100; seed++)
        {
            (string Workload, string Nemesis)[] dealt = [.. ComposedFaults.Deal(10, seed)];
            string[][][] tracks = [.. dealt.Select(d => RunOptions.Tracks(d.Nemesis).Select(t => t.ToArray()).ToArray())];
            Assert.Empty(NemesisCatalog.Names.Where(n => n != NemesisCatalog.None).Except(tracks.SelectMany(t => t).SelectMany(t => t)));
            Assert.All(tracks, run => Assert.True(run.Count(track => track.Any(kind => NemesisCatalog.Create(kind).TakesState)) <= 1));
            foreach ((string workload, string[][] run) in dealt.Zip(tracks, (d, t) => (d.Workload, t)))
            {
                string[] kinds = [.. run.SelectMany(t => t)];
                Assert.Equal(kinds.Distinct(), kinds);
                Assert.True(workload == "deployments" || !kinds.Any(NeedsDrones));
                Assert.False(kinds.Contains("upgrade") && kinds.Any(kind => NemesisCatalog.Create(kind).TakesState));
                Assert.False(kinds.Contains("engine-kill") && kinds.Any(k => k.StartsWith("drone-", StringComparison.Ordinal)));
            }
        }
    }

    [Fact]
    public async Task Parts_of_a_matrix_add_up_to_the_whole_matrix()
    {
        foreach (string part in (string[])["1/3", "2/3", "3/3"])
        {
            RunOptions options = Options with { Part = RunOptions.Parse(["--part", part, "--hive", "/bin/sh"]).Part };
            await Matrix.ExecuteAsync("short", options, Build, TextWriter.Null, one => Ran(one, Valid), CancellationToken.None);
        }
        Assert.Equal(WorkloadCatalog.Names.Order(), _run.Select(r => r.Workload).Order());
    }

    [Fact]
    public async Task Matrix_with_an_upgrade_runs_nothing_without_the_older_release()
    {
        var misuse = await Assert.ThrowsAsync<MisuseException>(
            () => Matrix.ExecuteAsync("long", Options, Build, TextWriter.Null, one => Ran(one, Valid), CancellationToken.None));
        Assert.Contains("--older", misuse.Message, StringComparison.Ordinal);
        Assert.Empty(_run);
    }

    [Fact]
    public async Task Stopped_matrix_continues_at_the_next_run()
    {
        using var stop = new CancellationTokenSource();
        await Assert.ThrowsAsync<OperationCanceledException>(() => Matrix.ExecuteAsync("short", Options, Build, TextWriter.Null, options =>
        {
            if (_run.Count == 2) stop.Cancel();
            return Ran(options, Valid);
        }, stop.Token));
        Assert.Equal(3, _run.Count);
        await Matrix.ExecuteAsync("short", Options, Build, TextWriter.Null, options => Ran(options, Valid), CancellationToken.None);
        Assert.Equal(WorkloadCatalog.Names, _run.Select(r => r.Workload));
    }

    [Fact]
    public async Task Matrix_with_an_anomaly_fails_and_lists_it_at_the_end()
    {
        using var told = new StringWriter();
        int code = await Matrix.ExecuteAsync("short", Options, Build, told, options => options.Workload switch
        {
            "set" => Ran(options, new Verdict("checker", [new Anomaly("lost", "an element")], "")),
            "cas" => throw new TimeoutException("it never served"),
            _ => Ran(options, new Verdict("checker", [], "")),
        }, CancellationToken.None);
        Assert.Equal(1, code);
        Assert.Contains("set under kill,pause,partition on 3, seed 1: ANOMALY", told.ToString(), StringComparison.Ordinal);
        Assert.Contains("it never served", told.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Line_of_the_ledger_is_read_back_unchanged()
    {
        var line = new LedgerLine("set", "kill+slow", 5, 100.5, 7, 100, 1234, 5, 6, 1.25, -1, "ANOMALY", "abcdef123456", "lost; crash");
        Assert.Equal(line, LedgerLine.Read(line.Write()));
        Assert.Throws<FormatException>(() => LedgerLine.Read("set\tkill"));
    }

    [Theory]
    [InlineData("", "too much to check")]
    [InlineData("lost", "")]
    public async Task Invalid_runs_are_repeated_and_the_newest_result_counts(string anomaly, string inconclusive)
    {
        Anomaly[] anomalies = anomaly.Length > 0 ? [new Anomaly(anomaly, "an element")] : [];
        Task<int> All(Verdict verdictOfSet) => Matrix.ExecuteAsync("short", Options, Build, TextWriter.Null,
            options => Ran(options, options.Workload == "set" ? verdictOfSet : Valid), CancellationToken.None);
        Assert.NotEqual(0, await All(new Verdict("checker", [.. anomalies], inconclusive)));
        _run.Clear();
        Assert.Equal(0, await All(Valid));
        Assert.Equal(["set"], _run.Select(r => r.Workload));
        _run.Clear();
        Assert.Equal(0, await All(Valid));
        Assert.Empty(_run);
    }

    [Fact]
    public async Task Failed_run_does_not_stop_the_matrix()
    {
        Assert.Equal(3, await Matrix.ExecuteAsync("short", Options, Build, TextWriter.Null,
            options => options.Workload == "cas" ? throw new IOException("device busy") : Ran(options, Valid), CancellationToken.None));
        Assert.Equal(WorkloadCatalog.Names.Count - 1, _run.Count);
    }

    [Fact]
    public async Task Concurrent_writers_lose_no_line_of_the_ledger()
    {
        const int Writers = 8, LinesOfEach = 25;
        string path = Path.Combine(_store, "runs.tsv");
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => Task.Run(async () =>
        {
            Ledger ledger = await Ledger.OpenAsync(path);
            for (int i = 0; i < LinesOfEach; i++) await ledger.AddAsync(Line with { Seed = writer * LinesOfEach + i });
        })));
        Assert.Equal(Enumerable.Range(0, Writers * LinesOfEach), File.ReadLines(path).Skip(1).Select(l => LedgerLine.Read(l).Seed).Order());
    }

    [Theory]
    [InlineData("0.1.0+d6d5d3506be09ee25324ee4134a9da39a7bbd9a4\n", "d6d5d3506be0")]
    [InlineData("0.1.0\n", "0.1.0")]
    public void Binary_is_identified_by_its_commit(string says, string name) => Assert.Equal(name, BuildUnderTest.Name(says));

    [Fact]
    public async Task Summary_table_omits_inconclusive_runs()
    {
        string path = Path.Combine(_store, "runs.tsv");
        Ledger ledger = await Ledger.OpenAsync(path);
        foreach (LedgerLine one in (LedgerLine[])[Line, Line with { Nemesis = "pause", Stall = 2.25 }, Line with
        {
            Word = "unfinished",
            Stall = 99,
        }])
        {
            await ledger.AddAsync(one);
        }

        string table = (await Ledger.OpenAsync(path)).Table();

        Assert.Contains("| set | 2 | 2.00 | 20 | 4 | 2 | 2.25 s | 0.50 s | 0 |", table, StringComparison.Ordinal);
        Assert.Contains("| all | 2 |", table, StringComparison.Ordinal);
    }
}
