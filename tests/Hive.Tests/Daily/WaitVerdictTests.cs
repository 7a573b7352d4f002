using Hive.Objects;
using Hive.Operations.Verdicts;
using Xunit;

namespace Hive.Tests.Daily;

/// <summary>When <c>--wait</c> ends, and how.</summary>
public sealed class WaitVerdictTests
{
    private static readonly WaitTarget Web = new("apps/v1", "Deployment", "a", "web");

    /// <param name="looks">One for each 10 s: Underway, Hindered, Failed or Done, and the restarts so far.</param>
    [Theory]
    [InlineData("U0 D0 D0 D0", true)]
    [InlineData("D0 D0 D1 D1 D1", true)]
    [InlineData("D0 D0 U0 D0 D0 D0", true)]
    [InlineData("D9 D9 D9", true)]
    [InlineData("H0 H0 H0 U0 H0 H0 D0 D0 D0", true)]
    [InlineData("D0 D1 D2 D3", false)]
    [InlineData("U0 H0 H0 H0 H0", false)]
    [InlineData("U0 U0 U0 U0 U0 U0 U0 D0 D0 D0", true)]
    [InlineData("U0 U0 U0 U0 U0 U0 U0 D0 D1", false)]
    [InlineData("U0 F0", false)]
    [InlineData("U0 U0 U0 U0 U0 U0 U0 U0", false)]
    public void The_wait_ends_at_the_last_look(string looks, bool succeeds)
    {
        var verdict = new WaitVerdict(TimeSpan.FromSeconds(70), TimeSpan.FromSeconds(12));

        foreach ((int index, string look) in looks.Split(' ').Index())
        {
            Assert.False(verdict.IsSettled || verdict.Failures.Count > 0);
            var pod = new PodRun("web-1", "uid", [new("web", Count: look[1] - '0', HasCrashed: true)]);
            RolloutStage stage = Enum.GetValues<RolloutStage>().Single(one => $"{one}"[0] == look[0]);
            verdict.Observe([new(Web, stage, "") { Pods = [pod] }], TimeSpan.FromSeconds(10 * index));
        }

        Assert.Equal((succeeds, !succeeds), (verdict.IsSettled, verdict.Failures.Count > 0));
    }

    /// <param name="outages">How often each of the pod's four containers has started again since the wait began.</param>
    [Theory]
    [InlineData("Error", 1, true)]
    [InlineData("OOMKilled", 1, true)]
    [InlineData(Fencing.ExitReason, 3, false)]
    [InlineData(NodeShutdown.ExitReason, 3, false)]
    [InlineData(NodeLoss.ExitReason, 3, false)]
    [InlineData(ContainerEnds.UnobservedReason, 3, false)]
    public void Restarts_after_outages_do_not_end_the_wait(string reason, int outages, bool fails)
    {
        var verdict = new WaitVerdict(TimeSpan.FromMinutes(5), WaitVerdict.UsualSettle);
        for (int restarts = 0; restarts <= outages; restarts++)
        {
            ContainerStatus[] main = [Restarted("a", restarts, reason), Restarted("b", restarts, reason), Restarted("c", restarts, reason)];
            ContainerStatus init = Restarted("init", restarts, "Completed");

            verdict.Observe(Judge(new() { InitContainerStatuses = [init], ContainerStatuses = main }), TimeSpan.FromSeconds(restarts));
        }

        Assert.Equal(fails ? ["keeps restarting"] : [], verdict.Failures.Select(state => state.Text));
    }

    [Fact]
    public void Outage_of_one_container_does_not_hide_the_crashes_of_another()
    {
        var verdict = new WaitVerdict(TimeSpan.FromMinutes(5), WaitVerdict.UsualSettle);
        for (int restarts = 0; restarts <= 3; restarts++)
        {
            Assert.Empty(verdict.Failures);
            ContainerStatus[] main = [Restarted("a", 1, Fencing.ExitReason), Restarted("b", restarts, "Error")];

            verdict.Observe(Judge(new() { ContainerStatuses = main }), TimeSpan.FromSeconds(restarts));
        }

        Assert.Equal("keeps restarting", Assert.Single(verdict.Failures).Text);
    }

    [Theory]
    [InlineData("web:2", "new", false)]
    [InlineData("web:2", "reloaded", false)]
    [InlineData("web:2", "old", true)]
    [InlineData("web:3", "new", true)]
    public void Wait_fails_if_another_command_replaces_its_version(string image, string setting, bool fails)
    {
        static PodTemplateSpec Template(string image, string setting) =>
            new() { Spec = new() { Containers = [new() { Image = image, Env = [new() { Name = "A", Value = setting }] }] } };
        static RolloutState StateOf(RolloutStage stage, PodTemplateSpec template) => new(Web, stage, "")
        {
            Version = WorkloadVersion.Of(
                new Deployment { Spec = new() { Template = template } }, [new() { Spec = new() { Template = Template("web:2", "old") } }]),
        };
        var verdict = new WaitVerdict(TimeSpan.FromMinutes(1), settle: TimeSpan.Zero);

        verdict.Observe([StateOf(RolloutStage.Underway, Template("web:2", "new"))], TimeSpan.Zero);
        verdict.Observe([StateOf(RolloutStage.Done, Template(image, setting))], TimeSpan.FromSeconds(1));

        Assert.Equal((!fails, fails), (verdict.IsSettled, verdict.Failures.Count > 0));
    }

    [Theory]
    [InlineData("OnDelete", "old", 0, "Underway: 0 of 1 ready, 1 old left. Its update strategy is OnDelete, so delete the old pods")]
    [InlineData("RollingUpdate", "new", 40, "Underway: 1 of 1 ready, but not for minReadySeconds yet")]
    [InlineData("OnDelete", "new", 0, "Done: 1 of 1 ready")]
    public void StatefulSet_names_what_it_waits_for(string strategy, string revision, int minReadySeconds, string expected)
    {
        var set = new StatefulSet
        {
            Metadata = new() { Name = "db", Uid = "db" },
            Spec = new() { MinReadySeconds = minReadySeconds, UpdateStrategy = new() { Type = strategy } },
            Status = new() { UpdateRevision = "new" },
        };
        var pod = new Pod
        {
            Metadata = new() { OwnerReferences = [new() { Uid = "db" }], Labels = StringMap.Of(("controller-revision-hash", revision)) },
            Status = new() { Conditions = [new() { Type = "Ready", Status = "True" }] },
        };

        RolloutState state = new RolloutRules([set, pod]).Judge(WaitTarget.Of(set));

        Assert.Equal(expected, $"{state.Stage}: {state.Text}");
    }

    [Theory]
    [InlineData(2, 1, "2", "", "Done")]
    [InlineData(1, 1, "2", "", "Underway")]
    [InlineData(2, 0, "2", "", "Underway")]
    [InlineData(2, 1, "1", "", "Underway")]
    [InlineData(2, 1, "1", "CrashLoopBackOff", "Underway")]
    [InlineData(2, 1, "2", "CrashLoopBackOff", "Hindered")]
    public void Only_pods_of_the_wanted_version_count(int observed, int updated, string revision, string waiting, string stage)
    {
        static ObjectMeta Metadata(string name, string owner, string revision) => new()
        {
            Name = name,
            Namespace = "a",
            Uid = name,
            Generation = 2,
            OwnerReferences = [new() { Uid = owner }],
            Annotations = StringMap.Of(("deployment.kubernetes.io/revision", revision)),
        };
        var status = new PodStatus
        {
            Conditions = [new() { Type = "Ready", Status = waiting.Length == 0 ? "True" : "False" }],
            ContainerStatuses = [new() { State = new() { Waiting = new() { Reason = waiting } } }],
        };
        var progress = new DeploymentStatus { ObservedGeneration = observed, UpdatedReplicas = updated };
        HiveObject[] objects =
        [
            new Deployment { Metadata = Metadata("web", "", "2"), Status = progress },
            new ReplicaSet { Metadata = Metadata("set", "web", revision) },
            new Pod { Metadata = Metadata("pod", "set", ""), Status = status },
        ];

        Assert.Equal(stage, $"{new RolloutRules(objects).Judge(Web).Stage}");
    }

    [Theory]
    [InlineData(0, false, "Done")]
    [InlineData(0, true, "Failed")]
    [InlineData(1, true, "Failed")]
    [InlineData(1, false, "Underway")]
    public void Program_that_has_ended_with_0_is_done_unless_it_is_a_server(int replicas, bool hasPort, string stage)
    {
        StringMap policy = StringMap.Of((RestartOnFailure.Annotation, RestartPolicy.OnFailure));
        ObjectMeta Metadata(string name, string owner) =>
            new() { Name = name, Namespace = "a", Uid = name, OwnerReferences = [new() { Uid = owner }], Annotations = policy };
        var container = new Container { Ports = hasPort ? [new() { Port = 80 }] : [] };
        var template = new PodTemplateSpec { Spec = new() { Containers = [container] } };
        HiveObject[] objects =
        [
            new Deployment { Metadata = Metadata("web", ""), Spec = new() { Replicas = replicas, Template = template } },
            new ReplicaSet { Metadata = Metadata("set", "web") },
            new Pod { Metadata = Metadata("pod", "set"), Status = new() { Phase = PodPhase.Succeeded } },
        ];

        Assert.Equal(stage, $"{new RolloutRules(objects).Judge(Web).Stage}");
    }

    private static ContainerStatus Restarted(string name, int restarts, string reason) => new()
    {
        Name = name,
        RestartCount = restarts,
        State = new() { Running = new() },
        LastState = new() { Terminated = restarts == 0 ? null : new() { Reason = reason, ExitCode = reason == "Completed" ? 0 : 137 } },
    };

    private static List<RolloutState> Judge(PodStatus status)
    {
        var spec = new PodSpec { InitContainers = [new() { Name = "init" }] };
        var pod = new Pod { Metadata = new() { Name = "db", Uid = "db" }, Spec = spec, Status = status };
        return new RolloutRules([pod]).JudgeAll([WaitTarget.Of(pod)]);
    }
}
