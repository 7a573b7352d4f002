using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Process;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>How the process runtime looks for its containers.</summary>
public sealed class ProcessFolderTests
{
    [Fact]
    public void Pod_folder_that_was_removed_meanwhile_has_no_containers()
    {
        string folder = Directory.CreateTempSubdirectory("hive-folders-").FullName;
        Directory.CreateDirectory(Path.Combine(folder, "main-0"));
        Assert.Equal([Path.Combine(folder, "main-0")], ContainerFiles.FoldersIn(folder));
        Directory.Delete(folder, recursive: true);
        Assert.Empty(ContainerFiles.FoldersIn(folder));
    }
}

/// <summary>
/// The output of pods with the process runtime. The processes and the drone are real; the queens
/// are in memory.
/// </summary>
public sealed class ProcessPodTests
{
    [Fact]
    public async Task Sample_pods_answer_with_their_names_on_the_same_port()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.Put(TestPods.Web("web-a"));
        drone.Queens.Put(TestPods.Web("web-b"));
        await drone.UntilAsync("both ready", () => IsReady(drone, "web-a") && IsReady(drone, "web-b"));
        using var http = new HttpClient();
        foreach (string name in new[] { "web-a", "web-b" })
        {
            Assert.Equal(name + "\n", await http.GetStringAsync($"http://{drone.Queens.StatusOf(name).PodIP}:8080/"));
        }
        Assert.NotEqual(drone.Queens.StatusOf("web-a").PodIP, drone.Queens.StatusOf("web-b").PodIP);
        await drone.UntilAsync("drone ready", () => drone.Daemon.IsReady);
    }

    [Fact]
    public async Task Container_that_fails_is_restarted_at_once_and_then_backs_off()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.Put(TestPods.Shell("crash", "echo attempt; exit 7"));
        await drone.UntilAsync("crash loop", () => Of(drone, "crash")?.State.Waiting?.Reason == "CrashLoopBackOff");
        ContainerStatus status = Of(drone, "crash")!;
        Assert.Equal(1, status.RestartCount);
        Assert.Equal(7, status.LastState.Terminated!.ExitCode);
        Assert.Equal("Error", status.LastState.Terminated.Reason);
        Assert.Contains("back-off 10s restarting failed container=main", status.State.Waiting!.Message, StringComparison.Ordinal);
        await drone.UntilAsync("event BackOff", () => drone.Queens.HasEvent("BackOff"));
    }

    [Fact]
    public async Task Missing_image_gives_ErrImagePull_and_then_ImagePullBackOff()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.Put(TestPods.Of("noimage", [new Container { Name = "main", Image = "127.0.0.1:1/none:1" }]));
        await drone.UntilAsync("error", () => drone.Queens.History.SelectMany(status => status.ContainerStatuses)
            .Any(container => container.State.Waiting?.Reason == "ErrImagePull"));
        await drone.UntilAsync("back-off", () => Of(drone, "noimage")?.State.Waiting?.Reason == "ImagePullBackOff");
        Assert.Equal("Pending", drone.Queens.StatusOf("noimage").Phase);
        await drone.UntilAsync("event Failed", () => drone.Queens.HasEvent("Failed"));
    }

    [Fact]
    public async Task Pod_starts_while_many_images_are_pulled()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        var pulled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        drone.Queens.HoldImages = pulled.Task;
        for (int i = 0; i < DroneLimits.OrdersAtOnce; i++)
        {
            drone.Queens.Put(TestPods.Of($"slow-{i}", [new Container { Name = "main", Image = "127.0.0.1:1/slow:1" }]));
        }
        await drone.UntilAsync("all are pulled", () => drone.Queens.Held == DroneLimits.OrdersAtOnce);
        drone.Queens.Put(TestPods.Shell("quick", "sleep 600"));
        await drone.UntilAsync("the other runs", () => drone.Queens.StatusOf("quick").Phase == "Running");
        pulled.SetResult();
    }
}

/// <summary>
/// Restarts of the drone, and pods that wait for the queens. The processes and the drone are real;
/// the queens are in memory.
/// </summary>
public sealed class ProcessAdoptionTests
{
    [Fact]
    public async Task Restarted_drone_adopts_running_containers()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.Put(TestPods.Web("web"));
        await drone.UntilAsync("ready", () => IsReady(drone, "web"));
        ContainerStatus before = drone.Queens.StatusOf("web").ContainerStatuses[0];
        await drone.StopAsync();
        Assert.InRange(drone.Queens.AwayUntil!.Value, DateTimeOffset.UtcNow.AddSeconds(60), DateTimeOffset.UtcNow.AddSeconds(300));
        using var http = new HttpClient();
        Assert.Equal("web\n", await http.GetStringAsync($"http://{drone.Queens.StatusOf("web").PodIP}:8080/"));
        await drone.StartAgainAsync();
        await drone.UntilAsync("session", () => drone.Daemon.IsReady);
        Assert.Null(drone.Queens.AwayUntil);
        drone.Queens.Put(TestPods.Web("other"));
        await drone.UntilAsync("the second is ready too", () => IsReady(drone, "other"));
        ContainerStatus after = drone.Queens.StatusOf("web").ContainerStatuses[0];
        Assert.Equal((before.ContainerID, 0), (after.ContainerID, after.RestartCount));
        Assert.Equal(before.State.Running!.StartedAt, after.State.Running!.StartedAt);
    }

    [Fact]
    public async Task Announced_restart_extends_the_deadline_of_fenced_pods_until_the_drone_is_back()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        await drone.UntilAsync("session", () => drone.Daemon.IsReady);
        var deadline = new DeadlineFile(
            Path.Combine(drone.Directory, "deadline"), Hive.Drone.Shell.NodeDescription.MachineBootId, NullLogger.Instance);
        TimeSpan Left() => deadline.Read()!.Value - HeldUpStart.Boottime();

        await drone.StopAsync();
        Assert.InRange(Left(), TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(NodeAbsence.Seconds));

        await drone.StartAgainAsync();
        await drone.UntilAsync("the absence is withdrawn", () => drone.Queens.AwayUntil is null);
        Assert.True(Left() < TimeSpan.FromMinutes(1), $"{Left()} are left");
    }

    [Fact]
    public async Task Invalid_pod_does_not_affect_other_pods()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("nonsense", "sleep 600",
            c => c with { VolumeMounts = [new VolumeMount { Name = "v", MountPath = "/v" }] });
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with
            {
                Volumes = [new Volume { Name = "v", HostPath = new HostPathVolumeSource { Path = "", Type = "DirectoryOrCreate" } }],
            },
        });
        await drone.UntilAsync("said so", () => drone.Queens.HasEvent("FailedMount"));
        drone.Queens.Put(TestPods.Shell("sound", "sleep 600"));
        await drone.UntilAsync("the other runs", () => drone.Queens.StatusOf("sound").Phase == "Running");
        Assert.Equal("Pending", drone.Queens.StatusOf("nonsense").Phase);
    }

    [Fact]
    public async Task Unexpected_exception_in_a_background_task_stops_the_drone()
    {
        DroneUnderTest drone = await DroneUnderTest.StartAsync(bug: new InvalidOperationException("planted"));
        Exception failure = await drone.Daemon.Failure.WaitAsync(Poll.Limit);
        Assert.Equal("planted", failure.Message);
        await drone.StopAsync();
        Directory.Delete(drone.Directory, recursive: true);
    }

    [Fact]
    public async Task Container_waits_for_a_missing_config_map()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.Put(TestPods.Shell("waits", "echo $GREETING; sleep 600", c => c with
        {
            Env = [new EnvVar
            {
                Name = "GREETING",
                ValueFrom = new EnvVarSource { ConfigMapKeyRef = new ConfigMapKeySelector { Name = "late", Key = "greeting" } },
            }],
        }));
        await drone.UntilAsync("config error", () => Of(drone, "waits")?.State.Waiting?.Reason == "CreateContainerConfigError");
        Assert.Equal("configmap \"late\" not found", Of(drone, "waits")!.State.Waiting!.Message);
        drone.Queens.ConfigMaps["late"] = new ConfigMap
        {
            Metadata = new ObjectMeta { Name = "late" },
            Data = StringMap.Of(("greeting", "at last")),
        };
        await drone.UntilAsync("running", () => drone.Queens.StatusOf("waits").Phase == "Running");
    }
}

/// <summary>
/// Init containers, volumes and variables. The processes and the drone are real; the queens are in
/// memory.
/// </summary>
public sealed class ProcessVolumeTests
{
    [Fact]
    public async Task Init_containers_run_one_by_one_before_the_others_and_volumes_are_shared()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.ConfigMaps["settings"] = new ConfigMap
        {
            Metadata = new ObjectMeta { Name = "settings" },
            Data = StringMap.Of(("greeting", "hello")),
        };
        drone.Queens.Secrets["password"] = new Secret
        {
            Metadata = new ObjectMeta { Name = "password" },
            Data = OrdinalMap.FromPairs([new KeyValuePair<string, Bytes>("word", Bytes.FromText("sesame"))]),
        };
        Pod pod = TestPods.Shell("seq",
            "cat /shared/order /etc/settings/greeting; echo \" $WORD $NAME $MEMORY\"; echo last words > /dev/termination-log; sleep 0.1",
            c => c with
            {
                Env =
                [
                    new EnvVar { Name = "WORD", ValueFrom = new EnvVarSource
                    {
                        SecretKeyRef = new SecretKeySelector { Name = "password", Key = "word" },
                    } },
                    new EnvVar { Name = "NAME", ValueFrom = new EnvVarSource
                    {
                        FieldRef = new ObjectFieldSelector { FieldPath = "metadata.name" },
                    } },
                    new EnvVar { Name = "MEMORY", ValueFrom = new EnvVarSource
                    {
                        ResourceFieldRef = new ResourceFieldSelector { Resource = "limits.memory", Divisor = Quantity.Parse("1Mi") },
                    } },
                ],
                Resources = new ResourceRequirements
                {
                    Limits = OrdinalMap.FromPairs([new KeyValuePair<string, Quantity>("memory", Quantity.Parse("64Mi"))]),
                },
                VolumeMounts = [new VolumeMount { Name = "work", MountPath = "/shared" }, new VolumeMount
                {
                    Name = "settings",
                    MountPath = "/etc/settings",
                    ReadOnly = true,
                }],
            }, "Never");
        Container Step(string name) => new()
        {
            Name = name,
            Image = "hive.io/host:1",
            Command = ["sh", "-c", $"echo {name} >> /shared/order"],
            VolumeMounts = [new VolumeMount { Name = "work", MountPath = "/shared" }],
        };
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with
            {
                InitContainers = [Step("one"), Step("two")],
                Volumes = [new Volume { Name = "work", EmptyDir = new EmptyDirVolumeSource() }, new Volume
                {
                    Name = "settings",
                    ConfigMap = new ConfigMapVolumeSource { Name = "settings" },
                }],
            },
        });
        await drone.UntilAsync("succeeded", () => drone.Queens.StatusOf("seq").Phase == "Succeeded");
        Assert.Equal("last words\n", Of(drone, "seq")!.State.Terminated!.Message);
        using HttpClient queen = DroneUnderTest.Client(DroneUnderTest.Signer.Issue("queen-1", "hive:queens"));
        string log = await queen.GetStringAsync($"https://127.0.0.1:{drone.Daemon.Port}/containerLogs/default/seq/main");
        Assert.Equal("one\ntwo\nhello sesame seq 64\n", log);
    }
}

/// <summary>
/// How containers are stopped. The processes and the drone are real; the queens are in memory.
/// </summary>
public sealed class ProcessEndTests
{
    [Fact]
    public async Task Deleted_pod_is_killed_after_its_grace_period()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.Put(TestPods.Shell("polite", "trap 'echo bye; exit 0' TERM; echo trapped; while true; do sleep 0.05; done"));
        drone.Queens.Put(TestPods.Shell("stubborn", "trap '' TERM; echo trapped; while true; do sleep 0.05; done"));
        await drone.LogAsync("polite/main", 1);
        await drone.LogAsync("stubborn/main", 1);
        // This grace period is longer than the test waits.
        drone.Queens.Delete("polite", 600);
        await drone.UntilAsync("the polite one is gone", () => drone.Queens.Removed.Contains("polite"));
        drone.Queens.Delete("stubborn", 1);
        await drone.UntilAsync("both gone", () => drone.Queens.Removed.Count == 2);
        ContainerState killed = drone.Queens.History.Last().ContainerStatuses[0].State;
        Assert.Equal(137, killed.Terminated!.ExitCode);
        await drone.UntilAsync("nothing is left on the node",
            () => Directory.GetDirectories(Path.Combine(drone.Directory, "process", "pods")).Length == 0);
    }

    [Fact]
    public async Task Orphans_of_a_silent_program_leave_no_zombies()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        // The entry of a zombie in /proc stays until its parent has waited for it.
        drone.Queens.Put(TestPods.Shell("parent",
            "id=$(sleep 1 >/dev/null 2>&1 & echo $!); test -e /proc/self || exit; while [ -e /proc/$id ]; do sleep 0.1; done; exit 7"));
        await drone.UntilAsync("the orphan is gone", () => Of(drone, "parent")?.LastState.Terminated?.ExitCode == 7);
    }

    [Fact]
    public async Task Liveness_probe_by_command_restarts_a_container_that_fails_it()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        var sick = new TaskCompletionSource();
        var failed = new TaskCompletionSource();
        await using var health = MockServer.Tcp((probe, _) =>
            probe.SendAsync(sick.Task.IsCompleted && failed.TrySetResult() ? "no\n"u8.ToArray() : "ok\n"u8.ToArray()));
        drone.Queens.Put(TestPods.Shell("sick", "touch /tmp-alive; sleep 600", c => c with
        {
            LivenessProbe = new Probe
            {
                Exec = new ExecAction { Command = ["bash", "-c", $"read said </dev/tcp/127.0.0.1/{health.Port}; [ $said = ok ]"] },
                PeriodSeconds = 1,
                TimeoutSeconds = 60,
                FailureThreshold = 1,
            },
        }));
        await drone.UntilAsync("three probes have run", () => health.Accepted >= 3 || drone.Queens.HasEvent("Unhealthy"));
        Assert.False(drone.Queens.HasEvent("Unhealthy"));
        Assert.Equal(0, Of(drone, "sick")!.RestartCount);
        Assert.False(File.Exists("/tmp-alive"));

        sick.SetResult();
        await drone.UntilAsync("event Unhealthy", () => drone.Queens.HasEvent("Unhealthy"));
        await drone.UntilAsync("restarted", () => Of(drone, "sick") is { RestartCount: 1, State.Running: not null });
    }
}

/// <summary>
/// Pods that must not run twice. The processes and the drone are real; the queens are in memory.
/// </summary>
public sealed class ProcessFenceTests
{
    [Fact]
    public async Task Only_unique_pods_are_killed_when_the_session_cannot_be_renewed()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(hasShortSession: true);
        Pod unique = TestPods.Shell("only", "sleep 600");
        drone.Queens.Put(unique with { Metadata = unique.Metadata with { Annotations = StringMap.Of(("hive.io/unique", "true")) } });
        drone.Queens.Put(TestPods.Shell("many", "sleep 600"));
        await drone.UntilAsync("running", () =>
            drone.Queens.StatusOf("only").Phase == "Running" && drone.Queens.StatusOf("many").Phase == "Running");
        drone.Queens.Unreachable = true;
        string Pods(string name) => Path.Combine(drone.Directory, "process", "exits", $"{drone.Queens.Uid(name)}_main_0");
        await drone.UntilAsync("the unique one is dead", () => File.Exists(Pods("only")), TimeSpan.FromSeconds(8));
        Assert.False(File.Exists(Pods("many")));
        drone.Queens.Unreachable = false;
        await drone.UntilAsync("it is back", () => Of(drone, "only") is { RestartCount: 1, State.Running: not null });
    }

    [Fact]
    public async Task Unique_pod_with_a_start_delayed_past_its_session_needs_a_new_order()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(hasShortSession: true);
        await HeldUpStart.IsVoidAsync(drone, TestPods.Shell("only", "exec sleep 600"));
    }

    [Fact]
    public async Task Expired_session_blocks_start_even_if_a_new_session_exists()
    {
        string directory = Directory.CreateTempSubdirectory("hive-shim-").FullName;
        await using (ProcessRuntime runtime = await ProcessRuntime.OpenAsync(directory, "n1", "boot", CancellationToken.None))
        {
            string deadline = Path.Combine(directory, "deadline"), trace = Path.Combine(directory, "trace");
            await File.WriteAllTextAsync(deadline, "99999999999999999 0 boot");
            ContainerSpec spec = await InSandboxAsync(runtime, deadline, ["/bin/sh", "-c", $"echo ran >> {trace}; exec sleep 600"]) with
            {
                Mounts = [new MountSpec(directory, directory, false, true)],
                StartBefore = HeldUpStart.Boottime() - TimeSpan.FromSeconds(1),
            };
            Assert.Equal(OrderOutcome.TooLate, await runtime.StartContainerAsync(spec, CancellationToken.None));
            Assert.Equal(ContainerPhase.Created, (await runtime.ListOwnAsync(CancellationToken.None))[0].Containers[0].Phase);
            Assert.False(File.Exists(trace));

            Assert.Equal(OrderOutcome.Done, await runtime.StartContainerAsync(spec with
            {
                StartBefore = HeldUpStart.Boottime() + TimeSpan.FromMinutes(1),
            }, CancellationToken.None));
            Assert.Equal(ContainerPhase.Running, (await runtime.ListOwnAsync(CancellationToken.None))[0].Containers[0].Phase);
            await runtime.StopContainerAsync("u1_main_0", null, TimeSpan.Zero, CancellationToken.None);
            await RemoveAsync(runtime, "u1_main_0");
        }
        Directory.Delete(directory, recursive: true);
    }

    /// <summary>The drone requests both at the same time when a sandbox has died.</summary>
    [Fact]
    public async Task Next_sandbox_remains_when_the_old_one_is_stopped_and_removed()
    {
        string directory = Directory.CreateTempSubdirectory("hive-shim-").FullName;
        await using (ProcessRuntime runtime = await ProcessRuntime.OpenAsync(directory, "n1", "boot", CancellationToken.None))
        {
            var spec = new SandboxSpec(new PodIdentity(new PodUid("u1"), "default", "only"), 0, "only", false, []);
            await runtime.StartSandboxAsync(spec, CancellationToken.None);
            await runtime.StartSandboxAsync(spec with { Attempt = 1 }, CancellationToken.None);

            await runtime.StopSandboxAsync("u1_POD_0", CancellationToken.None);
            await runtime.RemoveAsync("u1_POD_0", CancellationToken.None);

            ObservedSandbox? next = Assert.Single(await runtime.ListOwnAsync(CancellationToken.None)).Sandbox;
            Assert.Equal((1, true), (next?.Attempt, next?.Running));
            await runtime.RemoveAsync("u1_POD_1", CancellationToken.None);
            Assert.Empty(await runtime.ListOwnAsync(CancellationToken.None));
        }
        Directory.Delete(directory, recursive: true);
    }

    /// <summary>
    /// Starts the sandbox and prepares the container "main" of a pod that must end at the deadline.
    /// </summary>
    private static async Task<ContainerSpec> InSandboxAsync(ProcessRuntime runtime, string deadline, ImmutableArray<string> command)
    {
        var pod = new PodIdentity(new PodUid("u1"), "default", "only");
        await runtime.StartSandboxAsync(new SandboxSpec(pod, 0, "only", false, []), CancellationToken.None);
        return new ContainerSpec
        {
            Pod = pod,
            Container = "main",
            Attempt = 0,
            SpecHash = 1,
            Image = BuiltInImages.Host,
            ImageId = "x",
            Hostname = "only",
            Sandbox = new ObservedSandbox("u1_POD_0", true, "127.64.0.9", 0),
            Command = command,
            DeadlineFile = deadline,
        };
    }

    /// <summary>
    /// Like the drone, this tries again if the container cannot be removed yet, because the shim
    /// has not released all its resources.
    /// </summary>
    private static Task RemoveAsync(ProcessRuntime runtime, string container) =>
        Poll.UntilAsync(async () => (await runtime.RemoveAsync(container, default)).Result != OrderResult.Retry, "the removal");

    [Fact]
    public async Task Shim_kills_a_unique_pod_at_the_deadline_even_if_the_drone_is_frozen()
    {
        string directory = Directory.CreateTempSubdirectory("hive-shim-").FullName;
        await using (ProcessRuntime runtime = await ProcessRuntime.OpenAsync(directory, "n1", "boot", CancellationToken.None))
        {
            string deadline = Path.Combine(directory, "deadline");
            ContainerSpec spec = await InSandboxAsync(runtime, deadline, ["sleep", "600"]);
            await File.WriteAllTextAsync(deadline, "99999999999999999 0 boot");
            Assert.Equal(OrderOutcome.Done, await runtime.StartContainerAsync(spec, CancellationToken.None));
            Assert.Equal(ContainerPhase.Running, (await runtime.ListOwnAsync(CancellationToken.None))[0].Containers[0].Phase);
            await File.WriteAllTextAsync(deadline, "1 0 boot");
            await Poll.UntilAsync(async () => (await runtime.ListOwnAsync(default))[0].Containers[0].Phase != ContainerPhase.Running,
                "the end of the container");
            ObservedContainer ended = (await runtime.ListOwnAsync(CancellationToken.None))[0].Containers[0];
            Assert.Equal((137, 9), (ended.ExitCode, ended.Signal));
            await RemoveAsync(runtime, "u1_main_0");
        }
        Directory.Delete(directory, recursive: true);
    }
}
