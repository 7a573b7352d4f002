using Hive.Jepsen.Checkers;
using Hive.Jepsen.Checkers.Deployments;
using Hive.Jepsen.Histories;
using Hive.Jepsen.Workloads;
using Xunit;
using Action = Hive.Jepsen.Histories.Action;

namespace Hive.Jepsen.Tests;

/// <summary>
/// Valid histories of Deployments and pods are accepted. Each type of error is rejected with its
/// name.
/// </summary>
public sealed class DeploymentCheckerTests
{
    private const string Set = "/registry/replicasets/pods/web";

    private int _index;

    [Fact]
    public void Pods_that_run_one_after_another_are_valid()
    {
        Verdict verdict = DeploymentChecker.Check(
        [
            Pods(9, Pod(4, "a"), Pod(5, "b"), Gone(6, "a"), Pod(8, "c")), Sets(9, Wants(3, 2), Wants(7, 2)),
            Settle(["b", "c", "u2"], 10_000, Life("web-b", "b", 1_000, 11_000), Life("web-c", "c", 4_000, 11_000),
                Life("web-a", "a", 1_000, 2_000), Life("unique-1", "u1", 0, 5_000), Life("unique-1", "u2", 5_000, 12_000)),
        ]);

        Assert.True(verdict.Valid, string.Join('\n', verdict.Anomalies));
        Assert.Empty(verdict.Inconclusive);
    }

    [Fact]
    public void Overlapping_runs_of_a_unique_pod_are_rejected() =>
        Found("doubled unique pod", "uid u2", Settle(["u2"], 10_000, Life("unique-1", "u1", 0, 5_010),
            Life("unique-1", "u2", 5_000, 12_000)));

    [Fact]
    public void Short_run_during_a_long_one_is_rejected() =>
        Found("doubled unique pod", "uid u3", Settle(["u1"], 10_000, Life("unique-1", "u1", 0, 12_000), Life("unique-1", "u3", 500, 600)));

    [Fact]
    public void Overlapping_pods_of_a_Deployment_are_valid() =>
        Assert.True(DeploymentChecker.Check([Settle(["b"], 10_000, Life("web", "a", 0, 5_010), Life("web", "b", 5_000, 12_000))]).Valid);

    [Fact]
    public void Deployment_that_does_not_settle_is_rejected() =>
        Found("not settled", "web: replicas is 1", Settle([], 10_000) with
        {
            Action = new PodActions.Settle("web: replicas is 1, not 2", [], 10_000, [Life("web", "a", 1, 2)]),
        });

    [Fact]
    public void Pod_that_is_reported_as_running_but_does_not_run_is_rejected() =>
        Found("does not run", "the pod b", Settle(["a", "b"], 10_000, Life("web-a", "a", 0, 12_000), Life("web-b", "b", 0, 9_000)));

    [Fact]
    public void Program_of_a_deleted_pod_is_rejected() =>
        Found("runs on", "uid b", Settle(["a"], 10_000, Life("web-a", "a", 0, 12_000), Life("web-b", "b", 0, 12_000)));

    [Fact]
    public void Pod_above_the_number_of_its_ReplicaSet_is_rejected() =>
        Found("surplus pod", "there are 3 of 2", Pods(9, Pod(4, "a"), Pod(5, "b"), Pod(6, "c")), Sets(9, Wants(3, 2)));

    [Fact]
    public void Pod_and_its_stand_in_are_one_replica() =>
        Assert.True(DeploymentChecker.Check(
            [Pods(9, Pod(4, "a"), Pod(5, "b") with { StandsInFor = "web-a" }), Sets(9, Wants(3, 1))]).Valid);

    [Fact]
    public void Second_stand_in_for_one_pod_is_rejected() => Found("surplus pod", "there are 2 of 1",
        Pods(9, Pod(4, "a"), Pod(5, "b") with { StandsInFor = "web-a" }, Pod(6, "c") with { StandsInFor = "web-a" }), Sets(9, Wants(3, 1)));

    [Fact]
    public void Existing_pods_after_scaling_down_are_valid() =>
        Assert.True(DeploymentChecker.Check([Pods(9, Pod(4, "a"), Pod(5, "b"), Gone(7, "a")), Sets(9, Wants(3, 2), Wants(6, 1))]).Valid);

    [Fact]
    public void Pods_after_the_last_known_ReplicaSet_are_not_checked() =>
        Assert.True(DeploymentChecker.Check([Pods(9, Pod(4, "a"), Pod(5, "b"), Pod(6, "c")), Sets(5, Wants(3, 2))]).Valid);

    [Fact]
    public void Events_of_several_watches_are_combined() =>
        Found("surplus pod", "at revision 6", Pods(5, Pod(4, "a"), Pod(5, "b")), Pods(4, Pod(4, "a")),
            Part(SurplusRule.Pods, 5, 9, Pod(6, "c")), Sets(9, Wants(3, 2)));

    [Fact]
    public void History_without_a_final_check_is_inconclusive() => Assert.NotEmpty(DeploymentChecker.Check([]).Inconclusive);

    [Fact]
    public void Runs_are_read_from_the_heartbeats_of_pods()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("hive-jepsen-lives-");
        File.WriteAllText(Path.Combine(folder.FullName, "web-1.uid-7.12.34"), "12.34\n12.55\n13.00\n");
        File.WriteAllText(Path.Combine(folder.FullName, "web-2.uid-8.12.34"), "");

        Assert.Equal(new PodLife("web-1", "uid-7", 12_340, 13_000), Assert.Single(PodLives.Read(folder.FullName)));
        folder.Delete(recursive: true);
    }

    private static void Found(string kind, string words, params Operation[] history)
    {
        Anomaly anomaly = Assert.Single(DeploymentChecker.Check(history).Anomalies);
        Assert.Equal(kind, anomaly.Kind);
        Assert.Contains(words, anomaly.Explanation, StringComparison.Ordinal);
    }

    private static PodLife Life(string pod, string uid, long from, long until) => new(pod, uid, from, until);

    private static ObjectFact Pod(long revision, string name) =>
        new(revision, $"/registry/pods/pods/web-{name}", "uid of " + name, "web", true, 1);

    private static ObjectFact Gone(long revision, string name) => Pod(revision, name) with { Counts = false };

    private static ObjectFact Wants(long revision, long replicas) => new(revision, Set, "web", "", true, replicas);

    private Operation Pods(long until, params ObjectFact[] facts) => Part(SurplusRule.Pods, 0, until, facts);

    private Operation Sets(long until, params ObjectFact[] facts) => Part(SurplusRule.ReplicaSets, 0, until, facts);

    private Operation Part(string prefix, long after, long until, params ObjectFact[] facts) =>
        Done(prefix, new PodActions.Told(prefix, after, until, [.. facts]));

    private Operation Settle(string[] running, long at, params PodLife[] lives) =>
        Done("end", new PodActions.Settle("", [.. running], at, [.. lives]));

    private Operation Done(string key, Action action) => new(_index, _index++, key, action, Outcome.Ok, _index * 10, _index * 10 + 5);
}
