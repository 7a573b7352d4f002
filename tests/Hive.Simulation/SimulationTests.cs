using System.Diagnostics;
using System.Globalization;
using Xunit;

namespace Hive.Simulation;

/// <summary>
/// A short part of the simulation that runs with all other tests. The command line of this project
/// runs longer ones.
/// </summary>
public class SimulationTests
{
    [Fact]
    public void No_seed_breaks_a_promise()
    {
        for (ulong seed = 1; seed <= 14; seed++)
        {
            var result = Run.Execute(new RunOptions(seed));
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }
}

public sealed class PodSimulationTests
{
    [Fact]
    public void Mirror_that_is_replaced_during_a_report_gets_its_status() =>
        Assert.Null(Run.Execute(new RunOptions(51400027) { Scenario = Scenario.Pods }).Broken);

    [Fact]
    public void Unique_pod_does_not_start_again_under_a_session_that_queens_of_the_past_renew() =>
        Assert.Null(Run.Execute(new RunOptions(314738439) { Scenario = Scenario.Pods }).Broken);

    [Fact]
    public void Pod_that_the_API_shows_again_starts_after_a_reboot_during_its_removal() =>
        Assert.Null(Run.Execute(new RunOptions(47440803) { Scenario = Scenario.Pods }).Broken);

    [Fact]
    public void Unique_pod_does_not_start_under_an_absence_that_restored_queens_have_forgotten() =>
        Assert.Null(Run.Execute(new RunOptions(47440465) { Scenario = Scenario.Pods }).Broken);

    [Fact]
    public void Retired_standby_keeps_the_writes_that_a_resumed_primary_has_lost() =>
        Assert.Null(Run.Execute(new RunOptions(520001751) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Snapshot_that_a_former_primary_has_not_promoted_stays() =>
        Assert.Null(Run.Execute(new RunOptions(520002259) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Node_that_joins_again_from_a_later_epoch_gets_its_recovery() =>
        Assert.Null(Run.Execute(new RunOptions(550000147) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Lag_of_a_restarted_primary_outlasts_changes_of_the_leader() =>
        Assert.Null(Run.Execute(new RunOptions(550000672) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Former_standby_keeps_its_image_on_an_old_order() =>
        Assert.Null(Run.Execute(new RunOptions(580000120) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Two_leaders_of_one_term_differ_although_their_clocks_are_behind() =>
        Assert.Null(Run.Execute(new RunOptions(580004202) { Scenario = Scenario.Returns }).Broken);

    [Fact]
    public void Fork_is_not_sent_to_a_former_primary_as_an_undo_point() =>
        Assert.Null(Run.Execute(new RunOptions(600000776) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Write_that_a_rebuild_has_copied_from_a_given_up_leader_stays_on_that_leader() =>
        Assert.Null(Run.Execute(new RunOptions(620000278) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Deleted_pod_ends_again_for_queens_that_have_forgotten_its_end() =>
        Assert.Null(Run.Execute(new RunOptions(431001150) { Scenario = Scenario.Pods }).Broken);

    [Fact]
    public void No_seed_breaks_a_promise_about_pods()
    {
        for (ulong seed = 1; seed <= 10; seed++)
        {
            var result = Run.Execute(new RunOptions(seed) { Scenario = Scenario.Pods });
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }
}

public sealed class StallSimulationTests
{
    [Fact]
    public void Changes_reach_a_node_while_its_queen_half_works()
    {
        for (int seed = 0; seed < 2 * Enum.GetValues<Stalls.HalfFault>().Length; seed++)
        {
            var result = Run.Execute(new RunOptions((ulong)seed, Length: TimeSpan.FromSeconds(7)) { Scenario = Scenario.Stalls });
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }

    [Fact]
    public void Follower_whose_slow_disk_completes_one_write_just_in_time_is_noticed() =>
        Assert.Null(Run.Execute(new RunOptions(6300648) { Scenario = Scenario.Stalls }).Broken);

    [Theory]
    [InlineData(6400121)]
    [InlineData(6403029)]
    [InlineData(6404261)]
    [InlineData(6405206)]
    public void Member_that_keeps_losing_its_leader_for_short_times_is_noticed(ulong seed) =>
        Assert.Null(Run.Execute(new RunOptions(seed) { Scenario = Scenario.Stalls }).Broken);

    [Fact]
    public void Unnoticed_stall_is_found() =>
        Assert.Equal("change-reaches-node", Run.Execute(new RunOptions(0, Mutant.StallGoesUnnoticed)).Broken);
}

public sealed class SlowSimulationTests
{
    [Fact]
    public void Equally_slow_members_keep_a_leader_and_their_clients()
    {
        for (ulong seed = 1; seed <= 8; seed++)
        {
            var result = Run.Execute(new RunOptions(seed) { Scenario = Scenario.Slow });
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }

    [Theory]
    [InlineData(60500537)]
    [InlineData(60600112)]
    public void Followers_keep_their_clients_until_a_slow_leaders_first_commit(ulong seed) =>
        Assert.Null(Run.Execute(new RunOptions(seed) { Scenario = Scenario.Slow }).Broken);

    [Theory]
    [InlineData(2112)]
    [InlineData(4057)]
    public void Four_of_five_slow_members_elect_without_a_series_of_terms(ulong seed) =>
        Assert.Null(Run.Execute(new RunOptions(seed) { Scenario = Scenario.Slow }).Broken);

    [Theory]
    [InlineData(nameof(Mutant.ElectionIgnoresDisks))]
    [InlineData(nameof(Mutant.HandsOverWithoutComparing))]
    [InlineData(nameof(Mutant.ShedsWithoutComparing))]
    public void Known_bug_is_found(string mutant) =>
        Assert.True(MutantTable.IsNoticed(Enum.Parse<Mutant>(mutant), from: 1, limit: 30));
}

public sealed class SimulationReplayTests
{
    [Fact]
    public void Same_seed_gives_the_same_run_of_pods()
    {
        var options = new RunOptions(7) { Scenario = Scenario.Pods };
        Assert.Equal(Run.Execute(options).Digest, Run.Execute(options).Digest);
    }

    [Fact]
    public void Same_seed_gives_the_same_run()
    {
        var once = Run.Execute(new RunOptions(7));
        var again = Run.Execute(new RunOptions(7));
        Assert.Equal(once.Digest, again.Digest);
        Assert.Equal(once.Steps, again.Steps);
        Assert.NotEqual(once.Digest, Run.Execute(new RunOptions(8)).Digest);
    }

    /// <summary>
    /// Each process hashes strings differently, compiles in another order, and has another language
    /// and machine. None of this may influence the run. The tests simulate the differences between
    /// machines as far as possible.
    /// </summary>
    [Fact]
    public void Same_seed_gives_the_same_run_in_every_process()
    {
        var processes = Environments.Select(Replay).ToList();
        string expected = Run.Execute(new RunOptions(ReplayedSeed)).Digest.ToString("x16", CultureInfo.InvariantCulture);
        foreach (var process in processes)
        {
            using (process)
            {
                string said = process.StandardOutput.ReadToEnd();
                process.WaitForExit();
                Assert.Equal(0, process.ExitCode);
                Assert.Contains($"trace digest {expected}", said, StringComparison.Ordinal);
            }
        }
    }

    private const ulong ReplayedSeed = 11;

    private static readonly Dictionary<string, string>[] Environments =
    [
        [],
        // Only basic processor instructions, and no tiered compilation, as on another type of processor.
        new() { ["DOTNET_TieredCompilation"] = "0", ["DOTNET_EnableHWIntrinsic"] = "0", ["DOTNET_GCgen0size"] = "4000000", ["LC_ALL"] =
            "tr_TR.UTF-8", ["LANG"] = "tr_TR.UTF-8", ["TZ"] = "Asia/Kathmandu" },
        // One processor, another garbage collector, and no precompiled code.
        new() { ["DOTNET_PROCESSOR_COUNT"] = "1", ["DOTNET_gcServer"] = "1", ["DOTNET_ReadyToRun"] = "0", ["DOTNET_TieredPGO"] =
            "0", ["DOTNET_SYSTEM_GLOBALIZATION_INVARIANT"] = "1", ["TZ"] = "Pacific/Chatham" },
        // Many processors, concurrent garbage collection, and a language with another number format.
        new() { ["DOTNET_PROCESSOR_COUNT"] = "64", ["DOTNET_gcConcurrent"] = "1", ["DOTNET_TC_QuickJitForLoops"] =
            "0", ["DOTNET_TieredPGO"] = "1", ["LC_ALL"] = "ar_EG.UTF-8", ["LANG"] = "ar_EG.UTF-8", ["TZ"] = "America/St_Johns" },
    ];

    private static Process Replay(Dictionary<string, string> environment)
    {
        Needs.Program("dotnet");
        string host = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        var start = new ProcessStartInfo(host, [typeof(SimulationTests).Assembly.Location, "--seed",
            ReplayedSeed.ToString(CultureInfo.InvariantCulture)])
        {
            RedirectStandardOutput = true,
        };
        foreach (var (name, value) in environment) start.Environment[name] = value;
        return Process.Start(start)!;
    }
}

public sealed class SimulationShrinkingTests
{
    [Fact]
    public void Broken_promise_prints_commands_for_the_same_and_a_smaller_run()
    {
        var failed = Enumerable.Range(1, 30).Select(seed => Run.Execute(new RunOptions((ulong)seed, Mutant.SkipOneEntryOnOneMember)))
            .First(r => r.Broken is not null and not RunResult.Crashed);
        var again = Replayed(Arguments.CommandFor(failed.Options));
        Assert.Equal((failed.Digest, failed.Broken), (again.Digest, again.Broken));
        var smaller = Shrinking.Shrink(failed.Options, failed);
        Assert.NotEqual(Faults.None, smaller.Without & failed.Plan.Faults);
        Assert.True(smaller.Length <= failed.Plan.Length);
        var shrunk = Replayed(Arguments.CommandFor(smaller));
        Assert.Equal(failed.Broken, shrunk.Broken);
        Assert.Equal(smaller, shrunk.Options);
        Assert.True(shrunk.Steps < failed.Steps);
    }

    [Theory]
    [InlineData("Queens")]
    [InlineData("Pods")]
    public void A_given_length_equal_to_the_seeds_own_is_the_same_run(string scenario)
    {
        var options = new RunOptions(5) { Scenario = Enum.Parse<Scenario>(scenario) };
        var whole = Run.Execute(options);
        Assert.Equal(whole.Digest, Run.Execute(options with { Length = whole.Plan.Length }).Digest);
    }

    /// <summary>Executes the command as a shell would.</summary>
    private static RunResult Replayed(string command)
    {
        string[] words = command.Split(' ');
        var arguments = Arguments.Parse(words[(Array.IndexOf(words, "--") + 1)..]);
        Assert.NotNull(arguments);
        return Run.Execute(arguments.Options(arguments.Seed));
    }
}

public sealed class RaftBugSimulationTests
{
    [Theory]
    [InlineData(nameof(Mutant.VoteForShorterLog))]
    [InlineData(nameof(Mutant.ReadWithoutQuorum))]
    [InlineData(nameof(Mutant.MatchByIndexOnly))]
    [InlineData(nameof(Mutant.FollowerCommitsUnchecked))]
    public void Known_bug_is_found(string mutant) =>
        Assert.True(MutantTable.IsNoticed(Enum.Parse<Mutant>(mutant), from: 1, limit: 30));
}

public sealed class QueenBugSimulationTests
{
    [Theory]
    [InlineData(nameof(Mutant.SkipOneEntryOnOneMember))]
    [InlineData(nameof(Mutant.ReadWithoutWaitingForApply))]
    [InlineData(nameof(Mutant.ProposalDeliveredTwice))]
    [InlineData(nameof(Mutant.DirectorySyncForgotten))]
    [InlineData(nameof(Mutant.OnlyBatchesHaveLevels))]
    [InlineData(nameof(Mutant.ServesRightAfterRestart))]
    [InlineData(nameof(Mutant.ServesAtTheMarksEntry))]
    public void Known_bug_is_found(string mutant) =>
        Assert.True(MutantTable.IsNoticed(Enum.Parse<Mutant>(mutant), from: 1, limit: 30));
}

public sealed class StoreBugSimulationTests
{
    [Theory]
    [InlineData(nameof(Mutant.PutOnDeadLease))]
    [InlineData(nameof(Mutant.WatchLosesOneRevision))]
    public void Known_bug_is_found(string mutant) =>
        Assert.True(MutantTable.IsNoticed(Enum.Parse<Mutant>(mutant), from: 1, limit: 30));
}
