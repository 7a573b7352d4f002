using Hive.Jepsen.Members;
using Hive.Jepsen.Reports;
using Hive.Jepsen.Runs;
using Xunit;
using Xunit.Abstractions;

namespace Hive.Jepsen.Tests;

/// <summary>A short run with real members and faults, which must find no errors. A failed run keeps its folder.</summary>
internal static class ShortRun
{
    public static async Task MustBeValidAsync(string workload, string nemesis, int seed, int members, ITestOutputHelper output)
    {
        Needs.Program("kill");
        if (nemesis == "partition") Needs.Program("nft");
        var store = new DirectoryInfo(TestLogs.CreateFolder($"jepsen-{seed}"));
        var options = new RunOptions
        {
            Workload = workload,
            Nemeses = RunOptions.Tracks(nemesis),
            Members = members,
            Seed = seed,
            Time = TimeSpan.FromSeconds(10),
            Hive = TestRun.Hive,
            Store = store.FullName,
        };
        using var told = new StringWriter();
        // On a busy machine, the time may be too short for the writes that cause a snapshot.
        var run = new Run(options, told)
        {
            Overtime = folder => Poll.UntilAsync(() => workload != "append" || HasTakenSnapshot(folder), $"a snapshot in {folder}"),
        };

        RunResult result = await run.ExecuteAsync(CancellationToken.None);

        await ConsoleReport.WriteAsync(result, told);
        output.WriteLine(told.ToString());
        Assert.True(result.ExitCode == 0, told.ToString());
        Assert.NotEmpty(result.Faults);
        Assert.Contains(":type :ok", await File.ReadAllTextAsync(Path.Combine(result.Folder, "history.edn")), StringComparison.Ordinal);
        string page = System.Net.WebUtility.HtmlDecode(await File.ReadAllTextAsync(Path.Combine(result.Folder, "report.html")));
        Assert.Contains(result.Options.Command, page, StringComparison.Ordinal);
        Assert.Contains("queen-1.log", page, StringComparison.Ordinal);
        store.Delete(recursive: true);
    }

    private static bool HasTakenSnapshot(string folder) => Directory.EnumerateFiles(folder, "queen-*.log")
        .Any(log => File.ReadAllText(log).Contains("took a snapshot", StringComparison.Ordinal));
}

public sealed class ShortMatrixOutageTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("register", "kill", 1)]
    [InlineData("append", "pause", 2)]
    [InlineData("objects", "kill,pause", 3)]
    public Task Real_members_show_no_anomaly_under_faults(string workload, string nemesis, int seed, int members = 3) =>
        ShortRun.MustBeValidAsync(workload, nemesis, seed, members, output);
}

public sealed class ShortMatrixDataLossTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("append", "data-loss", 5)]
    [InlineData("set", "lagging-wipe", 10)]
    public Task Real_members_show_no_anomaly_under_faults(string workload, string nemesis, int seed, int members = 3) =>
        ShortRun.MustBeValidAsync(workload, nemesis, seed, members, output);
}

[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class ShortMatrixChurnTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("set", "churn", 7)]
    [InlineData("deployments", "drone-kill", 6)]
    public Task Real_members_show_no_anomaly_under_faults(string workload, string nemesis, int seed, int members = 3) =>
        ShortRun.MustBeValidAsync(workload, nemesis, seed, members, output);
}

public sealed class ShortMatrixPartitionTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("register", "partition", 8)]
    [InlineData("register", "partition", 9, 5)]
    public Task Real_members_show_no_anomaly_under_faults(string workload, string nemesis, int seed, int members = 3) =>
        ShortRun.MustBeValidAsync(workload, nemesis, seed, members, output);
}

/// <summary>The harness itself: it detects lost data, and rejects invalid options.</summary>
public sealed class ShortMatrixTests
{
    /// <summary>
    /// Members that lose their data when they are killed simulate a build that acknowledges writes
    /// too early.
    /// </summary>
    [Fact]
    public async Task Members_that_lose_acknowledged_data_are_detected()
    {
        Needs.Program(TestRun.Hive);
        var store = new DirectoryInfo(TestLogs.CreateFolder("jepsen-forgetful"));
        string forgetful = Path.Combine(store.FullName, "forgetful-hive"), hive = TestRun.Hive;
        await File.WriteAllTextAsync(forgetful,
            $"#!/bin/sh\n[ \"$1\" = queen ] && rm -rf \"${{3%/*}}/$5\" \"${{3%/*}}/pki/$5.founded\"\nexec '{hive}' \"$@\"\n");
        Platform.ProgramFile.Write(forgetful, await File.ReadAllBytesAsync(forgetful));
        var options = new RunOptions
        {
            Workload = "set",
            Nemeses = RunOptions.Tracks("kill-all"),
            Seed = 4,
            Time = TimeSpan.FromSeconds(8),
            Hive = forgetful,
            Store = store.FullName,
        };

        RunResult result = await new Run(options, TextWriter.Null).ExecuteAsync(CancellationToken.None);

        Assert.True(result.ExitCode == 1, $"{result.Word}: {Path.Combine(result.Folder, "report.html")}");
        Assert.Contains(result.Verdict.Anomalies, a => a.Kind == "lost");
        store.Delete(recursive: true);
    }

    [Theory]
    [InlineData("--workload", "bank")]
    [InlineData("--nemesis", "kill,fire")]
    [InlineData("--members", "4")]
    [InlineData("--seconds", "soon")]
    [InlineData("--hive", "/nowhere/hive")]
    [InlineData("--speed", "9")]
    public void Invalid_options_are_rejected_with_a_reason(string option, string value)
    {
        var misuse = Assert.Throws<MisuseException>(() => RunOptions.Parse([option, value]));

        Assert.Contains(option == "--hive" ? value : option, misuse.Message, StringComparison.Ordinal);
    }
}
