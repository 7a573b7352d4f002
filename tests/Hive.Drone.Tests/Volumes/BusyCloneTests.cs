using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Volumes;

/// <summary>A pod appends to two files in turn, between which a large one lies. In a copy of one moment, they differ by one line.</summary>
public abstract class BusyCloneTests(IPodEngine engine)
{
    [Fact]
    public async Task Clone_of_a_busy_volume_is_that_of_one_moment_and_fails_no_probe()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        long Length(string file) => new FileInfo($"{drone.Directory}/claims/{file}") is { Exists: true } found ? found.Length : 0;
        Bind(drone, "one", StringMap.Empty);
        Bind(drone, "two", StringMap.Of((LocalStorage.CopyOf, "one")));
        drone.Queens.Put(User("one", "cd /data; head -c 30000000 /dev/urandom >large; while :; do echo >>first; echo >>second; done"));
        await drone.UntilAsync("writes", () => Length("one/second") > 0);
        long before = Length("one/second");

        drone.Queens.Put(User("two", "sleep 600"));
        await drone.UntilAsync("the clone", () => Length("two/first") > 0);

        Assert.InRange(Length("two/first") - Length("two/second"), 0, 1);
        Assert.True(Length("two/second") >= before);
        long after = Length("one/second");
        await drone.UntilAsync("further writes", () => Length("one/second") > after && Of(drone, "two")?.State.Running is not null);
        Assert.DoesNotContain(drone.Queens.Events, one => one.Reason is "Unhealthy" or CopyPause.ChangedReason);
        Assert.Equal(2, Directory.GetDirectories($"{drone.Directory}/claims").Length);
    }

    private static void Bind(DroneUnderTest drone, string name, StringMap attributes) => TestClaims.Bind(drone.Queens, name,
        new() { Csi = new() { Driver = LocalStorage.Provisioner, VolumeHandle = name, VolumeAttributes = attributes } });

    private Pod User(string claim, string script)
    {
        Pod pod = TestClaims.Using(TestClaims.Claim(claim), claim, script);
        var probe = new Probe { Exec = new() { Command = ["/bin/sh", "-c", ":"] }, PeriodSeconds = 1, TimeoutSeconds = 60 };
        Container container = pod.Spec.Containers[0] with { Image = engine.Shell, LivenessProbe = probe };
        return pod with { Spec = pod.Spec with { Containers = [container] } };
    }
}

public sealed class ProcessCloneTests() : BusyCloneTests(new NoEngine());

[Collection("built-in")]
public sealed class BuiltInCloneTests(BuiltInEngine engine) : BusyCloneTests(engine);

[Collection("containerd")]
public sealed class ContainerdCloneTests(ContainerdEngine engine) : BusyCloneTests(engine);

[Collection("engine")]
public sealed class DockerCloneTests(DockerEngine engine) : BusyCloneTests(engine);
