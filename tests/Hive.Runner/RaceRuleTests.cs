using System.Text.RegularExpressions;
using Xunit;

namespace Hive.Runner;

/// <summary>Keeps the known causes of races out of the tests. Each rule names what to use, and its exceptions.</summary>
public sealed class RaceRuleTests
{
    private static readonly string[] Unchecked = ["Hive.TestKit.Core/Harness/", "Hive.Runner/", "Hive.Benchmarks/"];

    [Fact]
    public void No_test_accepts_connections_by_itself() => MustNotUse(
        @"HttpListener|\.Accept(Socket|TcpClient)(Async)?\(|\.AcceptAsync\(", "Use MockServer, which owns its loop.",
        "Hive.TestKit.Core/Network/MockServer.cs",
        // Each takes one connection, and awaits it before the listener is closed.
        "Hive.EndToEnd/Outages/OldTcpFlowTests.cs", "Hive.EndToEnd/Outages/VpnTests.cs", "Hive.Tests/AsEtcd/ForeignTlsTests.cs");

    [Fact]
    public void No_test_starts_a_thread_that_it_cannot_join() => MustNotUse(
        @"new Thread\(.*\.Start\(\)", "Its exception would end the test host. Await a task, or use MockDatagramServer.");

    [Fact]
    public void No_test_sleeps() => MustNotUse(
        @"Task\.Delay\((?!Timeout\.Infinite)|Thread\.Sleep\(", "Wait for the state itself, with Poll.UntilAsync.",
        // A slow disk, a slow write, a slow caller, or the length of a fault.
        "Hive.Api.Tests/Hosting/LocalQueen.cs", "Hive.Queen.Tests/SlowDiskTests.cs", "Hive.EndToEnd/Outages/Suite/Rounds.cs",
        "Hive.EndToEnd/Outages/Suite/Scene.cs", "Hive.EndToEnd/Failovers/SecondFaults/FaultPair.cs",
        "Hive.EndToEnd/Failovers/SecondFaults/RollingReboot.cs", "Hive.EndToEnd/Entrances/ObservedAddressTests.cs",
        // Their clock is simulated.
        "Hive.Simulation/Pods/Drones/SimLink.cs", "Hive.Simulation/Pods/Drones/SimMachine.cs",
        "Hive.Simulation/Failovers/SimReplicaHost.cs",
        // The pace of a load.
        "Hive.Api.Tests/BranchLimitTests.cs", "Hive.EndToEnd/MemoryQuotaTests.cs",
        "Hive.TestKit/Clients/SteadyWriter.cs", "Hive.Releases/Upgrades/ConditionalWriters.cs", "Hive.Releases/Upgrades/ServiceScene.cs",
        "Hive.EndToEnd/Alerting/Churn.cs",
        // A longer pause between the costly questions of a wait.
        "Hive.TestKit/Racks/Wait.cs", "Hive.EndToEnd/Troubles/TroubleTests.cs", "Hive.TestKit/Clients/ClusterApi.cs",
        "Hive.Releases/Upgrades/Steps.cs", "Hive.Peers/Recorder.cs");

    [Fact]
    public void No_test_asserts_a_wall_time() => MustNotUse(
        @"Assert\..*(Stopwatch|\.Elapsed)", "Count steps, or drive a fake clock.");

    [Fact]
    public void No_test_gives_a_task_only_seconds() => MustNotUse(
        @"\.Wait(Async)?\(TimeSpan\.FromSeconds", "Use Poll.Limit, and give the product a longer time-out than that.");

    [Fact]
    public void No_test_expects_an_exact_revision_of_a_running_cluster() => MustNotUse(
        @"Assert\.Equal\(.*(RevisionAsync\(|\[""header""\]!?\??\[""revision""\])",
        "Controllers write at any time. Assert on a key's own revision, or start a store alone.",
        // No controller runs there.
        "Hive.Etcd.Tests/TravelTests.cs", "Hive.Tests/AsEtcd/StoreOnlyTests.cs");

    [Fact]
    public void No_test_makes_a_name_that_can_collide() => MustNotUse(
        @"NewGuid\(\).*\[\.\.\d|GetHashCode\(.*%", "Use UniqueName.");

    [Fact]
    public void No_test_finds_the_program_by_itself() => MustNotUse(
        @"BaseDirectory, ""hive""", "Use TestRun.Hive, so that a full run tests the native executable.");

    [Fact]
    public void No_test_starts_a_program_that_a_wait_could_repeat() => MustNotUse(
        InFileWithout(@"Needs\.Program\(", @"\bProcess\.Start\("), "Use Tool, or call Needs.Program first.",
        // They run a program that they have just written, or start a server once.
        "Hive.Tests/ProgramFileTests.cs", "Hive.Peers/KubernetesPeer.cs", "Hive.Peers/Servers.cs",
        // It compiles its wrapper once.
        "Hive.TestKit.Core/Programs/SlowSyncs.cs");

    [Fact]
    public void No_test_takes_a_number_of_writes_for_a_compaction() => MustNotUse(
        InFileWithout("WriteUntilAsync|UntilCompactedAsync", @"\b[Ss]napshot(Entries|Bytes)(""\])? = \d"),
        "Use TestCluster.WriteUntilAsync or LocalCluster.UntilCompactedAsync.",
        // Each has its own wait for the snapshot or the shorter log.
        "Hive.Queen.Tests/ArchiveTests.cs", "Hive.Queen.Tests/SingleMemberTests.cs",
        // A pure part, and settings for other files.
        "Hive.Queen.Tests/SnapshotPolicyTests.cs", "Hive.Releases/Samples/Sample.cs", "Hive.Releases/Upgrades/UpgradeCommand.cs");

    [Fact]
    public void No_test_reads_a_log_before_the_pod_has_printed() => MustNotUse(
        InMethodBefore(@"UntilPrintsAsync|\.LogAsync\(|Until.*/log|Succeeded|Terminated",
            @"(String|Stream|Connect|Ask)Async\(.*(containerLogs/|/log[?""])|(Kubectl|Hive|Ok)\w*\(.*""logs"","),
        "A running pod may not have printed yet. Use UntilPrintsAsync or DroneUnderTest.LogAsync first, or wait for its end.");

    [Fact]
    public void No_property_runs_without_a_seed() => MustNotUse(
        @"\bConfig\.(Quick|Verbose|Default)(ThrowOnFailure)?\b(?!\s*\.WithReplay)|\.(Quick|Verbose)Check|\bCheck\.(Quick|Verbose)",
        "Use Config.QuickThrowOnFailure.WithReplay.");

    /// <summary>Matches a use in a file that lacks the guard.</summary>
    private static string InFileWithout(string guard, string use) => $@"(?s)\A(?!.*(?:{guard})).*(?:{use})";

    /// <summary>Matches a use in a method's block, unless that line or an earlier one has the guard.</summary>
    private static string InMethodBefore(string guard, string use) =>
        $@"\n    [{{]\n(?:(?!    [}}]|.*(?:{guard})).*\n)*?(?!.*(?:{guard})).*(?:{use})";

    private static void MustNotUse(string pattern, string advice, params string[] allowed)
    {
        var regex = new Regex(pattern);
        string tests = FindTests();
        string[] users = [.. Directory.EnumerateFiles(tests, "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(tests, file))
            .Where(file => !Unchecked.Any(folder => file.StartsWith(folder, StringComparison.Ordinal)))
            .Where(file => regex.IsMatch(File.ReadAllText(Path.Combine(tests, file))))];

        Assert.True(!users.Except(allowed).Any(), $"{advice} Found in: {string.Join(", ", users.Except(allowed))}");
        Assert.True(!allowed.Except(users).Any(), $"These files need no exception any more: {string.Join(", ", allowed.Except(users))}");
    }

    private static string FindTests() => Path.Combine(Repository(), "tests");

    internal static string Repository()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Hive.sln"))) folder = folder.Parent!;
        return folder.FullName;
    }
}
