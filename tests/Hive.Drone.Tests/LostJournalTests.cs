using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Journal;
using Hive.Drone.Planning;
using Hive.Drone.Pods;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests;

/// <summary>A drone starts with an empty journal, and its runtime still has a pod.</summary>
public sealed class LostJournalTests
{
    private static readonly DroneNow Now = new(new HostTime(TimeSpan.FromMinutes(1).Ticks), new WallTime(DateTime.UnixEpoch.Ticks));
    private static readonly Container App = new() { Name = "app", Image = "x:1" };
    private static readonly DesiredPod Wanted = new(new PodUid("p"), TestPods.Of("p", [App]), new Revision(3));

    private static readonly DesiredPod Succeeded = Wanted with
    {
        Pod = Wanted.Pod with
        {
            Spec = Wanted.Pod.Spec with { RestartPolicy = RestartPolicy.OnFailure },
            Status = new PodStatus { Phase = PodPhase.Succeeded },
        },
    };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Finished_pod_does_not_run_again(bool isObservedFirst)
    {
        DroneNode node = Start(new JournalState());
        DroneInput seen = Seen(Succeeded, ContainerPhase.Exited), listed = Listed(Succeeded);

        node.Step(isObservedFirst ? seen : listed, Now);
        node.Step(isObservedFirst ? listed : seen, Now);

        Assert.DoesNotContain(node.TakeReady().Orders, order => order is Order.StartSandbox);
    }

    [Fact]
    public void Finished_pod_does_not_run_again_if_the_drone_restarts_before_its_first_observation()
    {
        DroneNode first = Start(new JournalState());
        first.Step(Listed(Succeeded), Now);
        var journal = new JournalState();
        foreach (JournalEntry entry in first.TakeReady().PersistFirst) journal.Apply(entry);
        DroneNode second = Start(journal);

        second.Step(Seen(Succeeded, ContainerPhase.Exited), Now);

        Assert.DoesNotContain(second.TakeReady().Orders, order => order is Order.StartSandbox);
    }

    [Fact]
    public void Static_pod_goes_on_if_it_is_observed_before_its_manifest_is_read()
    {
        DroneNode node = Start(new JournalState());
        DesiredPod manifest = Wanted with { Uid = new PodUid(PodUid.StaticPrefix + "p") };
        node.Step(Seen(manifest, ContainerPhase.Running), Now);
        node.Step(new DroneInput.Manifests([manifest]), Now);

        node.Step(Listed(), Now);

        Assert.DoesNotContain(node.TakeReady().Orders, order => order is Order.StopContainer);
    }

    [Fact]
    public void Unknown_static_pod_is_stopped_only_after_the_manifests_were_read()
    {
        DroneNode node = Start(new JournalState());
        node.Step(Seen(Wanted with { Uid = new PodUid(PodUid.StaticPrefix + "p") }, ContainerPhase.Running), Now);
        node.Step(Listed(), Now);
        Assert.Empty(node.TakeReady().Orders);

        node.Step(new DroneInput.Manifests([]), Now);

        Assert.IsType<Order.StopContainer>(Assert.Single(node.TakeReady().Orders));
    }

    [Fact]
    public void Finished_pod_does_not_run_again_with_a_journal_from_before_its_end()
    {
        var journal = new JournalState();
        journal.Apply(new JournalEntry.Accepted(Succeeded with { Pod = Succeeded.Pod with { Status = Wanted.Pod.Status } }));
        DroneNode node = Start(journal);

        node.Step(Listed(Succeeded), Now);
        node.Step(new DroneInput.Seen(1, []), Now);

        Assert.IsType<Order.CleanUp>(Assert.Single(node.TakeReady().Orders));
    }

    [Fact]
    public void Containers_of_a_deleted_pod_are_removed_only_after_its_running_clean_up()
    {
        DroneNode node = Start(new JournalState());
        DroneInput.Seen seen = Seen(Succeeded, ContainerPhase.Exited);
        node.Step(Listed(Succeeded), Now);
        node.Step(seen, Now);
        Order cleanUp = Assert.IsType<Order.CleanUp>(Assert.Single(node.TakeReady().Orders));

        node.Step(Listed(), Now);
        Assert.Empty(node.TakeReady().Orders);

        node.Step(new DroneInput.Done(cleanUp, OrderOutcome.Done, 2), Now);
        node.Step(seen with { AsOf = 3 }, Now);
        Assert.IsType<Order.Remove>(Assert.Single(node.TakeReady().Orders));
    }

    private static DroneNode Start(JournalState journal) => new(new NodeFacts("n1", "10.0.0.1", "sim"), journal, null, Now);

    private static DroneInput.Wanted Listed(params DesiredPod[] pods) => new(new DesiredMessage.Complete(new Revision(5), [.. pods]));

    private static DroneInput.Seen Seen(DesiredPod pod, ContainerPhase phase)
    {
        bool runs = phase == ContainerPhase.Running;
        var container = new ObservedContainer("app", "c", 0, SpecHash.Of(App), phase) { ExitCode = runs ? null : 0 };
        return new(1, [new ObservedPod(pod.Uid, "default", "p", 0, new ObservedSandbox("s", runs, null, 0), [container])]);
    }
}
