using Hive.Drone.Tests.AddOns;
using Hive.Drone.Tests.Support;
using Hive.Drone.Usage;
using Hive.Objects;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Usage;

public sealed class StorageTests
{
    [Theory]
    [InlineData(100, 200, 0, null)]
    [InlineData(101, 0, 0, "Container a exceeded its local ephemeral storage limit \"100\". ")]
    [InlineData(100, 100, 101, "Pod ephemeral local storage usage exceeds the total limit of containers 300. ")]
    public void Containers_and_their_sum_with_volumes_have_limits(long a, long b, long volume, string? message)
    {
        static Container Limited(string name, string limit) =>
            new() { Name = name, Resources = new() { Limits = AddOnChecks.Amounts(("ephemeral-storage", limit)) } };
        Pod pod = TestPods.Of("pod", [Limited("a", "100"), Limited("b", "200")]);
        Volume[] volumes = [new() { EmptyDir = new() }, new() { EmptyDir = new() { Medium = "Memory" } }];
        pod = pod with { Spec = pod.Spec with { Volumes = volumes } };

        Assert.Equal(message, StorageLimits.Exceeded(pod, _ => volume, name => name == "a" ? a : b)?.Message);
    }

    [Theory]
    [InlineData(0, 0, 32_768, Pressure.None)]
    [InlineData(1000, 50, 1638, Pressure.None)]
    [InlineData(1000, 49, 1638, Pressure.Inodes)]
    [InlineData(100_000_000, 100_000, 1637, Pressure.ProcessIds)]
    public void Inodes_and_process_ids_are_short_below_a_twentieth(long inodes, long freeInodes, long freeIds, Pressure pressure) =>
        Assert.Equal(pressure, PressureRules.Of(new NodeCapacity(1L << 30, 1L << 40, 1L << 39)
        {
            InodesTotal = inodes,
            InodesAvailable = freeInodes,
            ProcessIdsTotal = 32_768,
            ProcessIdsAvailable = freeIds,
        }, Pressure.None));

    [Fact]
    public void Processor_time_of_a_pod_does_not_fall_when_a_container_restarts()
    {
        var none = System.Collections.Immutable.ImmutableSortedDictionary<KernelCounter, long>.Empty;
        PodUsage Measured(int start, long nanoseconds) => new(default, "", "",
            [new("main", "", default, new(new UsageCounters(nanoseconds, 0), none, [], []), DateTimeOffset.UnixEpoch.AddSeconds(start))]);

        Assert.Equal(304, Measured(9, 4).After(Measured(9, 1).After(Measured(0, 300).After(Measured(0, 100)))).CpuNanoseconds);
    }

    [Fact]
    public void Use_of_a_tree_counts_each_file_once_and_follows_no_link_or_mount()
    {
        using var disk = new MountFolder();
        string block = new('x', Environment.SystemPageSize);
        Assert.True(DiskCalls.TryLink(disk.Write("tree/.a/file", block), disk["tree/same"]));
        using (FileStream sparse = File.Create(disk["tree/sparse"])) sparse.SetLength(1L << 30);
        disk.Write("outside/file", block);
        disk.Link("tree/link", "outside");
        disk.Disk("tree/mount");
        disk.Write("tree/mount/file", block);

        Assert.Equal((block.Length, 5), DiskCalls.UseOf(disk["tree"]));
    }

    [Fact]
    public async Task Pod_that_uses_up_the_inodes_is_evicted()
    {
        using var disks = new MountFolder();
        string data = disks.Folder("data");
        MountFolder.Run("mount", "-t", "tmpfs", "-o", "nr_inodes=4000", "tmpfs", data);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: data);
        drone.Queens.Put(TestPods.Shell("modest", "exec sleep 600"));
        await drone.UntilAsync("ready", () => Shown.IsReady(drone, "modest"));
        Pod pod = TestPods.Shell("many", $"cd /v; seq {DiskCalls.SpaceAt(data)!.Value.FreeInodes - 150} | xargs touch; exec sleep 600",
            c => c with { VolumeMounts = [new VolumeMount { Name = "v", MountPath = "/v" }] });
        drone.Queens.Put(pod with { Spec = pod.Spec with { Volumes = [new Volume { Name = "v", EmptyDir = new() }] } });

        await drone.UntilAsync("evicted", () => drone.Queens.StatusOf("many") is { Phase: "Failed", Reason: "Evicted" });

        Assert.StartsWith("The node was low on resource: inodes. Threshold quantity: 200,", drone.Queens.StatusOf("many").Message,
            StringComparison.Ordinal);
        Assert.Equal("Running", drone.Queens.StatusOf("modest").Phase);
    }
}
