using System.Text;
using Hive.Drone.Features;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Features;

/// <summary>Runs the pods of <c>samples.yaml</c> on a real runtime, and compares what they see with the runtime's column.</summary>
public abstract class PodFieldTests(IPodEngine engine, RuntimeAbilities column)
{
    /// <summary>More pods at once make an engine on a small machine miss its deadlines.</summary>
    private const int AtOnce = 6;

    [Fact]
    public async Task Each_field_is_honoured_or_an_event_names_it()
    {
        Needs.Root();
        Needs.Program("busybox");
        using var host = new MountFolder();
        host.Disk("inner");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        await drone.UntilAsync("registered", () => drone.Daemon.IsReady);
        drone.Queens.RuntimeClasses["usual"] = new RuntimeClass { Handler = "runc" };
        bool isolates = !column.Missing.HasFlag(PodFeatures.Unprivileged);
        var wrong = new List<string>();

        foreach (PodSample[] some in PodSample.All.Where(sample => isolates || !sample.NeedsIsolation).Chunk(AtOnce))
        {
            wrong.AddRange((await Task.WhenAll(some.Select(sample => FindFaultAsync(drone, sample, host[""])))).OfType<string>());
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task Containers_that_together_exceed_the_memory_limit_of_their_pod_are_killed()
    {
        Needs.Root();
        Needs.Program("busybox");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        await drone.UntilAsync("registered", () => drone.Daemon.IsReady);
        Pod pod = PodOf(PodSample.All.Single(sample => sample.Name == "pod-limits"), engine.Shell);
        Container user = pod.Spec.Containers[0] with { Command = ["busybox", "dd", "if=/dev/zero", "of=/dev/null", "bs=40M"] };

        drone.Queens.Put(pod with { Spec = pod.Spec with { InitContainers = [], Containers = [user, user with { Name = "other" }] } });

        await drone.UntilAsync("one is killed", () =>
            drone.Queens.StatusOf(pod.Name).ContainerStatuses.Any(status => status.State.Terminated?.ExitCode == 137));
        // Other tests remove groups meanwhile, and the search skips those.
        string group = Directory.EnumerateDirectories("/sys/fs/cgroup", $"pod-{pod.Metadata.Uid}", SearchOption.AllDirectories).First();
        drone.Queens.Delete(pod.Name, 0);
        await drone.UntilAsync("the pod's control group is removed", () => !Directory.Exists(group));
    }

    [Fact]
    public async Task Memory_limit_is_not_lowered_below_the_use()
    {
        Needs.Root();
        Needs.Program("busybox");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        await drone.UntilAsync("registered", () => drone.Daemon.IsReady);
        Pod pod = PodOf(PodSample.All.Single(sample => sample.Name == "limits"), engine.Shell);
        Container user = pod.Spec.Containers[0] with { Command = ["busybox", "sleep", "600"] };
        drone.Queens.Put(pod with { Spec = pod.Spec with { Containers = [user] } });
        await drone.UntilAsync("it runs", () => drone.Queens.StatusOf(pod.Name).Phase == PodPhase.Running);

        user = user with { Resources = new() { Limits = [new("memory", Quantity.FromBytes(4096))] } };
        drone.Queens.Put(pod with { Spec = pod.Spec with { Containers = [user] }, Status = drone.Queens.StatusOf(pod.Name) });

        await drone.UntilAsync("the resize waits", () => drone.Queens.StatusOf(pod.Name).Conditions.Any(
            condition => condition.Message.Contains("more than the new limit", StringComparison.Ordinal)));
    }

    internal static Pod PodOf(PodSample sample, string image = "shell", string host = "/host")
    {
        Decoded<Pod> read = HiveJson.Read<Pod>(Encoding.UTF8.GetBytes(sample.ToPod("n1", image, host).ToJsonString()), strict: true);
        Assert.True(read.Ok, $"{sample.Name}: {read.Error}");
        return read.Value with { Metadata = read.Value.Metadata with { Uid = Guid.NewGuid().ToString() } };
    }

    private async Task<string?> FindFaultAsync(DroneUnderTest drone, PodSample sample, string host)
    {
        FeatureRow? row = FeatureTable.Rows.SingleOrDefault(known => $"{known.Feature}" == sample.Feature);
        string? Seen() => PodSample.SeenBy(drone.Queens.StatusOf(sample.Name));
        bool Says(string words) => drone.Queens.EventsOf(sample.Name).Any(
            news => news.Type == "Warning" && news.Message.Contains($"{words} {row?.What} ({row?.Fields})", StringComparison.Ordinal));
        drone.Queens.Put(PodOf(sample, engine.Shell, host));
        await drone.UntilAsync($"{sample.Name} has a result", () => Seen() is not null || Says("asks for"));

        bool isMissing = row is not null && column.Missing.HasFlag(row.Feature);
        bool mayLack = isMissing || (row is not null && column.Conditional.HasFlag(row.Feature));
        if (!isMissing && Seen() == sample.Sees) return null;
        if (!mayLack) return $"{sample.Name} sees \"{Seen()}\", not \"{sample.Sees}\"";
        bool isWarned = column.Warned.HasFlag(row!.Feature);
        await drone.UntilAsync($"{sample.Name} sees \"{Seen()}\" and is told why", () => Says(isWarned ? "runs without" : "asks for"));
        string phase = drone.Queens.StatusOf(sample.Name).Phase;
        return (phase == PodPhase.Pending) != isWarned ? null : $"{sample.Name} is {phase}";
    }
}

[Collection("engine")]
public sealed class DockerFieldTests(DockerEngine engine) : PodFieldTests(engine, RuntimeAbilities.Docker);

[Collection("containerd")]
public sealed class ContainerdFieldTests(ContainerdEngine engine) : PodFieldTests(engine, RuntimeAbilities.Containerd);

[Collection("built-in")]
public sealed class BuiltInFieldTests(BuiltInEngine engine) : PodFieldTests(engine, RuntimeAbilities.BuiltInIsolated);

public sealed class ProcessFieldTests() : PodFieldTests(new NoEngine(), RuntimeAbilities.BuiltInPlain);
