using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Journal;
using Hive.Drone.Planning;
using Hive.Drone.Pods;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class DroneNodeTests
{
    private static readonly NodeFacts Facts = new("n1", "10.0.0.1", "sim");
    private static readonly DroneNow Now = new(new HostTime(TimeSpan.FromMinutes(1).Ticks), new WallTime(DateTime.UnixEpoch.Ticks));

    [Fact]
    public void Pod_is_on_disk_before_its_first_order()
    {
        DroneNode node = New();
        node.Step(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [Pod("a")])), Now);
        node.Step(new DroneInput.Seen(1, []), Now);
        DroneReady ready = node.TakeReady();
        Assert.Contains(ready.PersistFirst, e => e is JournalEntry.Accepted);
        Assert.Contains(ready.PersistFirst, e => e is JournalEntry.Remembered { Record.SandboxAttempt: 0 });
        Assert.Contains(ready.Orders, o => o is Order.StartSandbox);
        Assert.Empty(node.TakeReady().Orders);
    }

    [Fact]
    public void Change_of_a_ConfigMap_while_its_volume_is_written_causes_one_more_write()
    {
        DroneNode node = New();
        DesiredPod pod = Pod("a");
        PodSpec spec = pod.Pod.Spec with { Volumes = [new() { Name = "v", ConfigMap = new() { Name = "m" } }] };
        pod = pod with { Pod = pod.Pod with { Spec = spec } };
        long moment = 1;
        Order[] WritesAfter(DroneInput input)
        {
            node.Step(input, Now);
            node.Step(new DroneInput.Seen(++moment, []), Now);
            return [.. node.TakeReady().Orders.OfType<Order.PrepareVolume>()];
        }
        Order[] WritesAfterChange(string name) => WritesAfter(new DroneInput.SourceChanged(new("configmaps", pod.Namespace, name)));

        Order first = Assert.Single(WritesAfter(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [pod]))));
        Assert.Empty(WritesAfterChange("m"));
        Order second = Assert.Single(WritesAfter(new DroneInput.Done(first, OrderOutcome.Done, ++moment)));
        Assert.Empty(WritesAfter(new DroneInput.Done(second, OrderOutcome.Done, ++moment)));
        Assert.Empty(WritesAfterChange("other"));
        Assert.Single(WritesAfterChange("m"));
    }

    [Fact]
    public void New_pod_starts_without_another_observation()
    {
        DroneNode node = New();
        node.Step(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [])), Now);
        node.Step(new DroneInput.Seen(1, []), Now);
        node.TakeReady();
        node.Step(new DroneInput.Wanted(new DesiredMessage.Delta(new Revision(5), new Revision(6), [Pod("a")], [])), Now);
        Assert.Contains(node.TakeReady().Orders, o => o is Order.StartSandbox);
    }

    [Fact]
    public void Unknown_containers_are_removed_only_after_a_complete_set_of_pods()
    {
        DroneNode node = New();
        ObservedPod stranger = Running("stranger");
        node.Step(new DroneInput.Seen(1, [stranger]), Now);
        Assert.Empty(node.TakeReady().Orders);
        node.Step(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [])), Now);
        Assert.Contains(node.TakeReady().Orders, o => o is Order.StopContainer { RuntimeId: "c" });
    }

    [Fact]
    public void Complete_set_of_a_cluster_that_went_back_is_followed()
    {
        var state = new JournalState();
        state.Apply(new JournalEntry.Accepted(Pod("a")));
        state.Apply(new JournalEntry.Reached(new Revision(50)));
        var node = new DroneNode(Facts, state, null, Now);
        node.Step(new DroneInput.Seen(1, [Running("a")]), Now);
        node.Step(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(49), [])), Now);
        Assert.Contains(node.TakeReady().Orders, o => o is Order.StopContainer);
    }

    [Fact]
    public void Restarted_drone_does_not_restart_a_resized_container()
    {
        DroneNode node = Restarted(Resized());
        node.Step(new DroneInput.Seen(1, [Running("a")]), Now);
        Assert.DoesNotContain(node.TakeReady().Orders, o => o is Order.StopContainer or Order.ResizeContainer);
    }

    [Fact]
    public void Restarted_drone_keeps_the_start_time_that_the_API_shows()
    {
        DesiredPod pod = Pod("a");
        DroneNode node = Restarted(pod);
        node.Step(new DroneInput.SessionOpened(new LeaseId(7)), Now);
        node.Step(new DroneInput.Seen(1, [Running("a")]), Now);
        Assert.Null(node.TakeReady().Report);
        var started = new Time(-5000);
        pod = pod with { Pod = pod.Pod with { Status = new PodStatus { Phase = PodPhase.Running, StartTime = started } } };

        node.Step(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [pod])), Now);

        Assert.Equal(started, Assert.Single(node.TakeReady().Report!.Pods).Status.StartTime);
    }

    [Fact]
    public void Pod_that_is_missing_in_a_partial_update_is_kept()
    {
        DroneNode node = New();
        node.Step(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [Pod("a")])), Now);
        node.Step(new DroneInput.Wanted(new DesiredMessage.Delta(new Revision(5), new Revision(6), [Pod("b")], [])), Now);
        Assert.Equal(["a", "b"], node.Pods.Select(p => p.Uid.Value));
        node.Step(new DroneInput.Wanted(new DesiredMessage.Delta(new Revision(4), new Revision(9), [], [new PodUid("a")])), Now);
        Assert.Contains(node.TakeReady().Notices, n => n.Contains("because the current revision is", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(4, 1)]
    [InlineData(16, 4)]
    [InlineData(300, 10)]
    public void Confirmed_session_is_renewed_after_a_quarter_of_its_time_and_then_each_second_until_an_answer(int life, int pause)
    {
        DroneNode node = New();
        node.Step(new DroneInput.SessionOpened(new LeaseId(7)), Now);
        node.Step(new DroneInput.Renewed(node.TakeRenewal()!.Value.Sequence, TimeSpan.FromSeconds(life)), Now);

        IEnumerable<int> renewals = Enumerable.Range(1, pause + 2).Where(second =>
        {
            node.Step(new DroneInput.Tick(), After(TimeSpan.FromSeconds(second)));
            return node.TakeRenewal() is not null;
        });

        Assert.Equal([pause, pause + 1, pause + 2], renewals.ToArray());
    }

    [Fact]
    public void Late_answer_for_a_long_session_does_not_delay_the_renewal_of_the_next_session()
    {
        DroneNode node = New();
        node.Step(new DroneInput.SessionOpened(new LeaseId(7)), Now);
        long old = node.TakeRenewal()!.Value.Sequence;

        node.Step(new DroneInput.SessionOpened(new LeaseId(8)), Now);
        node.Step(new DroneInput.Renewed(old, TimeSpan.FromMinutes(5)), Now);

        Assert.NotNull(node.TakeRenewal());
    }

    /// <summary>A node with the unique pod "u" and the pod "v", and a session of four seconds.</summary>
    private static DroneNode WithUniquePodAndAnother()
    {
        DroneNode node = New();
        DesiredPod unique = Pod("u");
        unique = unique with
        {
            Pod = unique.Pod with { Metadata = unique.Pod.Metadata with { Annotations = StringMap.Of(("hive.io/unique", "true")) } },
        };
        node.Step(new DroneInput.SessionOpened(new LeaseId(7)), Now);
        node.Step(new DroneInput.Renewed(node.TakeRenewal()!.Value.Sequence, TimeSpan.FromSeconds(4)), Now);
        node.Step(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [unique, Pod("v")])), Now);
        return node;
    }

    [Fact]
    public void Only_unique_pods_are_stopped_at_the_deadline()
    {
        DroneNode node = WithUniquePodAndAnother();
        node.Step(new DroneInput.Seen(1, [Running("u"), Running("v")]), Now);
        Assert.DoesNotContain(node.TakeReady().Orders, o => o is Order.StopContainer);
        DroneNow before = After(TimeSpan.FromSeconds(3.99));
        node.Step(new DroneInput.Tick(), before);
        Assert.DoesNotContain(node.TakeReady().Orders, o => o is Order.StopContainer);
        DroneNow after = After(TimeSpan.FromSeconds(3.996));
        node.Step(new DroneInput.Tick(), after);
        DroneReady fenced = node.TakeReady();
        var stop = Assert.IsType<Order.StopContainer>(Assert.Single(fenced.Orders, o => o is Order.StopContainer));
        Assert.Equal(("u", after.Host + DroneLimits.KillBudget), (stop.Pod.Value, stop.KillAt));
    }

    [Theory]
    [InlineData(ReportFate.Committed, true)]
    [InlineData(ReportFate.Gone, false)]
    public void Unique_pod_starts_after_a_gap_between_sessions_only_if_the_queens_still_have_it(ReportFate fate, bool starts)
    {
        static bool IsStart(Order order) => order is Order.StartSandbox { Pod.Value: "u" };
        DroneNode node = WithUniquePodAndAnother();
        DroneNow later = After(TimeSpan.FromMinutes(1));
        node.Step(new DroneInput.Seen(1, []), later);
        node.Step(new DroneInput.SessionOpened(new LeaseId(8)), later);
        node.Step(new DroneInput.Renewed(node.TakeRenewal()!.Value.Sequence, TimeSpan.FromSeconds(4)), later);
        DroneReady waiting = node.TakeReady();
        Assert.DoesNotContain(waiting.Orders, IsStart);

        node.Step(new DroneInput.Reported(waiting.Report!.Number, [new ReportOutcome(new PodUid("u"), fate)]), later);

        Assert.Equal(starts, node.TakeReady().Orders.Any(IsStart));
    }

    [Fact]
    public void Order_to_start_a_unique_pod_expires_with_its_session()
    {
        DroneNode node = WithUniquePodAndAnother();
        node.Step(new DroneInput.Seen(1, []), Now);

        Order.StartContainer[] starts = [.. OrdersUntilStarts(node, 2)];

        Assert.Equal(node.SessionDeadline, starts.Single(s => s.Pod.Value == "u").StartBefore);
        Assert.NotNull(node.SessionDeadline);
        Assert.Null(starts.Single(s => s.Pod.Value == "v").StartBefore);
    }

    [Fact]
    public void Status_is_sent_again_only_after_a_conflict()
    {
        DroneNode node = New();
        node.Step(new DroneInput.SessionOpened(new LeaseId(7)), Now);
        node.Step(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [Pod("a")])), Now);
        node.Step(new DroneInput.Seen(1, []), Now);
        StatusBatch first = node.TakeReady().Report!;
        Assert.Null(node.TakeReady().Report);
        node.Step(new DroneInput.Reported(first.Number, [new ReportOutcome(new PodUid("a"), ReportFate.Conflict)]), Now);
        StatusBatch second = node.TakeReady().Report!;
        node.Step(new DroneInput.Reported(second.Number, [new ReportOutcome(new PodUid("a"), ReportFate.Committed)]), Now);
        Assert.Null(node.TakeReady().Report);
    }

    [Fact]
    public void Stopped_pod_with_a_finalizer_is_not_started_again()
    {
        DroneNode node = New();
        DesiredPod pod = Pod("a");
        pod = pod with
        {
            Pod = pod.Pod with { Metadata = pod.Pod.Metadata with { DeletionTimestamp = new Time(1), Finalizers = ["x/y"] } },
        };
        node.Step(new DroneInput.SessionOpened(new LeaseId(7)), Now);
        node.Step(new DroneInput.Wanted(new DesiredMessage.Complete(new Revision(5), [pod])), Now);
        node.Step(new DroneInput.Seen(1, []), Now);
        StatusBatch batch = node.TakeReady().Report!;
        Assert.True(batch.Pods[0].Removed);
        node.Step(new DroneInput.Reported(batch.Number, [new ReportOutcome(pod.Uid, ReportFate.Committed)]), Now);
        var clean = Assert.IsType<Order.CleanUp>(Assert.Single(node.TakeReady().Orders));
        node.Step(new DroneInput.Done(clean, OrderOutcome.Done, 2), Now);
        node.Step(new DroneInput.Seen(3, []), Now);
        Assert.Contains(node.TakeReady().PersistFirst, e => e is JournalEntry.Forgotten);
        node.Step(new DroneInput.Wanted(new DesiredMessage.Delta(new Revision(5), new Revision(6),
            [pod with { At = new Revision(6) }], [])), Now);
        Assert.Empty(node.Pods);
        Assert.Null(node.TakeReady().Report);
    }

    /// <summary>Executes all other orders until this many containers are about to start.</summary>
    private static List<Order.StartContainer> OrdersUntilStarts(DroneNode node, int wanted)
    {
        var starts = new List<Order.StartContainer>();
        var sandboxes = new SortedDictionary<string, ObservedPod>(StringComparer.Ordinal);
        for (long asOf = 2; starts.Count < wanted; asOf++)
        {
            Assert.True(asOf < 20, "the starts do not come");
            foreach (Order order in node.TakeReady().Orders)
            {
                if (order is Order.StartContainer start)
                {
                    starts.Add(start);
                    continue;
                }
                if (order is Order.StartSandbox)
                {
                    sandboxes[order.Pod.Value] = new ObservedPod(order.Pod, "default", order.Pod.Value, 0,
                        new ObservedSandbox("s", true, "10.1.1.1", 0), []);
                }
                node.Step(new DroneInput.Done(order, order is Order.EnsureImage ? OrderOutcome.Done
                    with
                { Value = "sha256:1" } : OrderOutcome.Done, asOf), Now);
            }
            node.Step(new DroneInput.Seen(asOf, [.. sandboxes.Values]), Now);
        }
        return starts;
    }

    /// <summary>A drone whose earlier process had accepted this pod.</summary>
    private static DroneNode Restarted(DesiredPod pod)
    {
        var state = new JournalState();
        state.Apply(new JournalEntry.Accepted(pod));
        PodRecord record = PodRecord.New with
        {
            SandboxAttempt = 0,
            InitializedIn = 0,
            Stage = PodStage.Running,
            Containers = PodRecord.New.Containers.Add("main", new ContainerRecord { Attempt = 0, Seen = 0, PostStarted = 0 }),
        };
        state.Apply(new JournalEntry.Remembered(pod.Uid, record));
        return new DroneNode(Facts, state, null, Now);
    }

    /// <summary>Pod "a" as the journal has it after a resize: the new specification with the status from before.</summary>
    private static DesiredPod Resized()
    {
        DesiredPod pod = Pod("a");
        Container container = pod.Pod.Spec.Containers[0] with
        {
            Resources = Cpu("800m"),
            ResizePolicy = [new ContainerResizePolicy { ResourceName = "cpu", RestartPolicy = "RestartContainer" }],
        };
        var status = new PodStatus
        {
            Phase = PodPhase.Running,
            ContainerStatuses = [new ContainerStatus { Name = "main", Resources = Cpu("500m") }],
        };
        return pod with { Pod = pod.Pod with { Spec = pod.Pod.Spec with { Containers = [container] }, Status = status } };
    }

    private static ResourceRequirements Cpu(string amount) => new()
    {
        Requests = OrdinalMap.FromPairs([new KeyValuePair<string, Quantity>("cpu", Quantity.Parse(amount))]),
    };

    private static DroneNode New() => new(Facts, new JournalState(), null, Now);
    private static DroneNow After(TimeSpan span) => new(Now.Host + span, Now.Wall);

    private static DesiredPod Pod(string uid)
    {
        Pod pod = TestPods.Of(uid, [new Container { Name = "main", Image = "x:1" }]);
        return new DesiredPod(new PodUid(uid), pod with { Metadata = pod.Metadata with { Uid = uid } }, new Revision(3));
    }

    private static ObservedPod Running(string uid) => new(new PodUid(uid), "default", uid, 0, new ObservedSandbox("s", true, "10.1.1.1", 0),
        ImmutableArray.Create(new ObservedContainer("main", "c", 0, SpecHash.Of(new Container { Name = "main", Image = "x:1" }),
            ContainerPhase.Running)));
}
