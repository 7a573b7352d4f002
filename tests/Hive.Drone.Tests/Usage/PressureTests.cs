using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Tests.Support;
using Hive.Drone.Usage;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Usage;

public sealed class PressureTests
{
    [Fact]
    public void Pods_above_their_requests_are_evicted_first_and_system_pods_never()
    {
        EvictionCandidate[] pods = [Pod("modest", 100, 200), Pod("greedy", 300, 50), Pod("greedier", 500, 50),
            Pod("system", 900, 0, 2_000_000_000), Pod("important", 900, 0, 5)];
        Assert.Equal("greedier", PressureRules.Ranked(pods, Pressure.Memory).First().Pod.Name);
        Assert.Equal("important", PressureRules.Ranked(pods.Where(p => !p.Pod.Name.StartsWith("greed", StringComparison.Ordinal)),
            Pressure.Memory).First().Pod.Name);
        Assert.Empty(PressureRules.Ranked([pods[3]], Pressure.Memory));
    }

    [Fact]
    public void Pod_that_is_not_reported_as_running_yet_is_evicted_for_what_it_uses()
    {
        EvictionCandidate greedy = Pod("greedy", 300, 50);
        greedy = greedy with { Pod = greedy.Pod with { Pod = greedy.Pod.Pod with { Status = new() { Phase = "Pending" } } } };
        Assert.Equal("greedy", PressureRules.Ranked([Pod("modest", 100, 200), greedy], Pressure.Memory).First().Pod.Name);
    }

    [Fact]
    public void Memory_pressure_ends_at_a_higher_threshold_than_it_begins()
    {
        NodeCapacity Room(long memory) => new(memory, 100L << 30, 50L << 30);
        Assert.Equal(Pressure.None, PressureRules.Of(Room(110 << 20), Pressure.None));
        Assert.Equal(Pressure.Memory, PressureRules.Of(Room(90 << 20), Pressure.None));
        Assert.Equal(Pressure.Memory, PressureRules.Of(Room(110 << 20), Pressure.Memory));
        Assert.Equal(Pressure.None, PressureRules.Of(Room(130 << 20), Pressure.Memory));
        Assert.Equal(Pressure.Disk, PressureRules.Of(new NodeCapacity(1L << 30, 1L << 40, 1L << 30), Pressure.None));
    }

    [Fact]
    public async Task Pod_that_exceeds_the_size_limit_of_an_emptyDir_is_evicted()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("full", "head -c 2000000 /dev/zero > /v/file; exec sleep 600",
            c => c with { VolumeMounts = [new VolumeMount { Name = "v", MountPath = "/v" }] });
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with
            {
                Volumes = [new Volume { Name = "v", EmptyDir = new EmptyDirVolumeSource { SizeLimit = Quantity.Parse("1Mi") } }],
            },
        });
        await drone.UntilAsync("evicted", () => drone.Queens.StatusOf("full") is { Phase: "Failed", Reason: "Evicted" });
        Assert.Equal("Usage of EmptyDir volume \"v\" exceeds the limit \"1Mi\". ", drone.Queens.StatusOf("full").Message);
        await drone.UntilAsync("the files are gone", () => Directory.GetDirectories(Path.Combine(drone.Directory, "pods")).Length == 0);
    }

    internal static EvictionCandidate Pod(string name, long used, long requested, int priority = 0)
    {
        var container = new Container
        {
            Name = "a",
            Resources = new ResourceRequirements
            {
                Requests = OrdinalMap.FromPairs([new KeyValuePair<string, Quantity>("memory", Quantity.FromBytes(requested))]),
            },
        };
        Pod pod = TestPods.Of(name, [container]);
        return new EvictionCandidate(new DesiredPod(new PodUid(name), pod with
        {
            Spec = pod.Spec with { Priority = priority },
            Status = new PodStatus { Phase = "Running" },
        }, new Revision(1)), used);
    }
}
