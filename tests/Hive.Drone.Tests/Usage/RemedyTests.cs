using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Drone.Tests.Volumes;
using Hive.Drone.Usage;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Usage;

public sealed class RemedyTests
{
    [Theory]
    [InlineData(Pressure.Memory, PressureRules.LeastMemory)]
    [InlineData(Pressure.Disk, 5000)]
    [InlineData(Pressure.Inodes, 5000)]
    [InlineData(Pressure.ProcessIds, 5000)]
    public void Remedy_ends_the_shortage_whenever_that_is_possible_and_has_no_needless_part(Pressure shortage, long threshold)
    {
        int empty = 0;
        for (int seed = 0; seed < 1000; seed++)
        {
            var random = new Random(seed);
            long Size() => random.NextInt64(threshold >> random.Next(6));
            long left = random.NextInt64(threshold * 6 / 5);
            SpareImage[] images = [.. Enumerable.Range(0, random.Next(4)).Select(i => new SpareImage($"i{i}", Size()))];
            EvictionCandidate[] pods = [.. Enumerable.Range(0, random.Next(8))
                .Select(i => PressureTests.Pod($"p{i}", Size(), Size(), random.Next(3) * 1_000_000_000))];
            long ofImages = images.Sum(image => image.Frees);
            long possible = ofImages + pods.Where(pod => PressureRules.MayEvict(pod.Pod)).Sum(pod => pod.Used);
            // If the higher mark is out of reach, the threshold itself is the goal.
            Pressure goal = PressureRules.Of(RoomWith(left + possible), shortage).HasFlag(shortage) ? Pressure.None : shortage;
            bool Ends(long freed) => !PressureRules.Of(RoomWith(left + freed), goal).HasFlag(shortage);

            var remedy = Remedy.For(RoomWith(left), shortage, images, pods);

            long[] parts = [.. remedy.Images.Select(image => image.Frees), .. remedy.Pods.Select(pod => pod.Used)];
            Assert.True(Ends(possible) ? Ends(parts.Sum()) : remedy.IsEmpty, $"seed {seed}: it does not help");
            Assert.False(parts.Any(part => Ends(parts.Sum() - part)), $"seed {seed}: a part is needless");
            Assert.False(Ends(ofImages) && remedy.Pods.Count > 0, $"seed {seed}: images would do");
            Assert.All(remedy.Pods, pod => Assert.True(PressureRules.MayEvict(pod.Pod)));
            if (remedy.IsEmpty) empty++;
        }
        Assert.InRange(empty, 100, 900);
    }

    [Fact]
    public void Pod_of_a_higher_priority_is_spared_if_others_free_enough()
    {
        EvictionCandidate[] pods = [PressureTests.Pod("c", 9000, 0, 5), PressureTests.Pod("a", 3000, 0), PressureTests.Pod("b", 4000, 0)];

        Assert.Equal(["b", "a"], Remedy.For(RoomWith(0), Pressure.Disk, [], pods).Pods.Select(pod => pod.Pod.Name));
    }

    [Fact]
    public void Image_of_a_pod_with_a_claim_is_awaited_until_the_node_has_taken_pods_for_a_while()
    {
        static PodView View(Pod pod) => new(new PodUid(pod.Name), new DesiredPod(new PodUid(pod.Name), pod, new Revision(1)),
            new PodMemory { Containers = PodMemory.New.Containers.Add("main", new ContainerMemory { ImageId = pod.Name }) }, null);
        var awaited = new AwaitedImages();
        awaited.NextRound([View(TestClaims.Using(TestClaims.Claim("rows"), "db", ":")), View(TestPods.Web("web"))], takesPods: true);

        for (int round = 0; round < 100; round++) awaited.NextRound([], takesPods: false);
        Assert.Equal((true, false), (awaited.Contains("db"), awaited.Contains("web")));
        for (int round = 0; round < AwaitedImages.Rounds; round++) awaited.NextRound([], takesPods: true);
        Assert.False(awaited.Contains("db"));
    }

    [Fact]
    public async Task Claim_that_fills_the_disk_is_named_and_costs_no_pod()
    {
        using var disks = new MountFolder();
        MountFolder.Run("mount", "-t", "tmpfs", "-o", "size=40m", "tmpfs", disks.Folder("data"));
        disks.Write("data/claims/gone/file", new string('x', 2 << 20));
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: disks["data"]);
        TestClaims.Bind(drone.Queens, "rows", new() { Csi = new() { Driver = LocalStorage.Provisioner, VolumeHandle = "rows" } });
        drone.Queens.Put(
            TestClaims.Using(TestClaims.Claim("rows"), "db", "echo fills; head -c 37M /dev/zero >/data/file; exec sleep 600"));
        string Message() => drone.Queens.Node?.Status.Conditions.Find("DiskPressure")?.Message ?? "";

        await drone.UntilAsync("the users are named", () => Message().Contains("Most inodes", StringComparison.Ordinal));

        Assert.Contains("bytes: claim default/rows (37Mi), unused or deleted volume gone (2Mi)", Message(), StringComparison.Ordinal);
        // The restart ends the round in which a pod would be evicted.
        await drone.StopAsync();
        await drone.StartAgainAsync();
        drone.Queens.Put(TestPods.Shell("late", "exec sleep 600"));
        await drone.UntilAsync("a new pod waits", () => drone.Queens.Events.Any(news => news.Reason == "WaitingForNode"));
        Assert.Equal(("Running", ""), (drone.Queens.StatusOf("db").Phase, drone.Queens.StatusOf("db").Reason));
    }

    private static NodeCapacity RoomWith(long left) =>
        new(left, 100_000, left) { InodesTotal = 100_000, InodesAvailable = left, ProcessIdsTotal = 100_000, ProcessIdsAvailable = left };
}
