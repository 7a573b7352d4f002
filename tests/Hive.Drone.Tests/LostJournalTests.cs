using Hive.Drone.Desired;
using Hive.Drone.Journal;
using Hive.Drone.Pods;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class LostJournalTests
{
    private static readonly DroneNow Now = new(new HostTime(TimeSpan.FromMinutes(1).Ticks), new WallTime(DateTime.UnixEpoch.Ticks));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Finished_pod_does_not_run_again(bool isObservedFirst)
    {
        var main = new Container { Name = "main", Image = "x:1" };
        Pod pod = TestPods.Of("job", [main]);
        pod = pod with { Spec = pod.Spec with { RestartPolicy = RestartPolicy.OnFailure }, Status = new() { Phase = PodPhase.Succeeded } };
        var desired = new DesiredPod(new PodUid("job"), pod, new Revision(3));
        var ended = new ObservedContainer("main", "c", 0, SpecHash.Of(main), ContainerPhase.Exited) { ExitCode = 0 };
        var remains = new ObservedPod(desired.Uid, "default", "job", 0, new ObservedSandbox("s", false, null, 0), [ended]);
        DroneInput seen = new DroneInput.Seen(1, [remains]);
        DroneInput listed = new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [desired]));
        var node = new DroneNode(new NodeFacts("n1", "10.0.0.1", "sim"), new JournalState(), null, Now);

        node.Step(isObservedFirst ? seen : listed, Now);
        node.Step(isObservedFirst ? listed : seen, Now);

        Assert.DoesNotContain(node.TakeReady().Orders, order => order is Order.StartSandbox);
    }
}
