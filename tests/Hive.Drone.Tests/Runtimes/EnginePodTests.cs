using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Drone.Journal;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>
/// What pods get from the drone besides their program, on a real engine, whichever it is. Nothing is pulled from anywhere.
/// </summary>
public abstract class EnginePodTests(IContainerEngine engine)
{
    [Fact]
    public async Task RunAsNonRoot_rejects_an_image_with_a_user_name()
    {
        await engine.ImportAsync("local/named:1", "nobody");
        await engine.ImportAsync("local/numbered:1", "1000");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        foreach (string name in new[] { "named", "numbered" })
        {
            drone.Queens.Put(Box(name, "sleep 600", c => c with { SecurityContext = new SecurityContext { RunAsNonRoot = true } }));
        }
        await drone.UntilAsync("refused",
            () => Of(drone, "named")?.State.Waiting?.Message.Contains("image has non-numeric user (nobody)",
                StringComparison.Ordinal) == true);
        await drone.UntilAsync("runs", () => drone.Queens.StatusOf("numbered").Phase == "Running");
    }

    [Theory]
    [InlineData("true", "+ gone")]
    [InlineData("false", "fresh")]
    public async Task Container_that_starts_again_has_its_files_only_if_the_pod_keeps_them(string keeps, string wanted)
    {
        const string Script = """
            if [ -e /mark ]; then [ -e /bin/cat ] || echo "$(busybox cat /mark) gone"; exec sleep 600; fi
            echo -n + >/mark; busybox rm /bin/cat; echo fresh; exit 1
            """;
        await engine.ImportAsync("local/keeper:1", "0");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        Pod pod = Box("keeper", Script, container => container);
        drone.Queens.Put(pod with { Metadata = pod.Metadata with { Annotations = StringMap.Of((KeptFiles.Annotation, keeps)) } });

        await drone.UntilAsync("restarted", () => Of(drone, "keeper")?.RestartCount > 0);

        Assert.Equal(wanted + "\n", await drone.LogAsync("keeper/main", 1));
    }

    /// <summary>Until the queens know of its end, the pod holds what a finished pod of version 0.3.0 holds.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Finished_pod_gives_back_its_address_and_keeps_its_status_and_log(bool restartsDrone)
    {
        await engine.ImportAsync("local/job:1", "0");
        await using DroneUnderTest drone =
            await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket, hasPodNetwork: engine.Runtime == "docker");
        await drone.UntilAsync("registered", () => drone.Daemon.IsReady);
        drone.Queens.Unreachable = true;
        Pod pod = Box("job", "echo done", container => container);
        drone.Queens.Put(pod with { Spec = pod.Spec with { RestartPolicy = "Never" } });
        await drone.UntilAsync("the pod has ended", () => HasStoppedPod(drone));
        IPAddress address = Assert.Single(drone.Network!.AddressesIn(AddressFamily.InterNetwork).Values);
        // An engine ends the pod's namespace with its sandbox, and the interface with it.
        if (engine.Runtime == "process") Assert.True(HasRoute(address));

        if (restartsDrone) await drone.StopAsync();
        drone.Queens.Unreachable = false;
        if (restartsDrone) await drone.StartAgainAsync();

        await drone.UntilAsync("the address is free", () => drone.Network.Connected.IsEmpty);
        await drone.UntilAsync("the interface is gone", () => !HasRoute(address));
        await drone.StopAsync();
        await drone.StartAgainAsync();
        await drone.UntilAsync("registered again", () => drone.Daemon.IsReady);
        Assert.Equal("done\n", await drone.LogAsync("job/main", 1));
        Assert.Equal(("Succeeded", $"{address}"), (drone.Queens.StatusOf("job").Phase, drone.Queens.StatusOf("job").PodIP));
    }

    [Fact]
    public async Task Finished_pod_gives_back_its_volumes_and_mounts_and_keeps_its_termination_message()
    {
        await engine.ImportAsync("local/job:1", "0");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        VolumeMount[] mounts = [new() { Name = "memory", MountPath = "/memory" }];
        Pod pod = Box("job", "echo x >/memory/x; echo last >/dev/termination-log; echo done", main => main with { VolumeMounts = mounts });
        Volume[] volumes = [new() { Name = "memory", EmptyDir = new() { Medium = "Memory" } }];

        drone.Queens.Put(pod with { Spec = pod.Spec with { RestartPolicy = "Never", Volumes = volumes } });

        await drone.UntilAsync("the pod has ended", () => drone.Queens.StatusOf("job").Phase == "Succeeded");
        await drone.UntilAsync("its folder is gone", () => !Directory.Exists(Path.Combine(drone.Directory, "pods", pod.Metadata.Uid)));
        Assert.DoesNotContain(pod.Metadata.Uid, await File.ReadAllTextAsync("/proc/self/mountinfo"), StringComparison.Ordinal);
        await drone.StopAsync();
        Directory.Delete(Path.Combine(drone.Directory, "journal"), recursive: true);
        await drone.StartAgainAsync();
        drone.Queens.Put(Box("job", "sleep 600", main => main) with { Metadata = pod.Metadata with { Name = "next", Uid = "next" } });
        await drone.UntilAsync("the drone has reported since", () => drone.Queens.StatusOf("next").Phase == "Running");
        Assert.Equal("done\n", await drone.LogAsync("job/main", 1));
        Assert.Equal("last\n", Of(drone, "job")!.State.Terminated!.Message);
    }

    [Fact]
    public async Task Finished_pod_frees_what_it_wrote_to_its_root()
    {
        await engine.ImportAsync("local/job:1", "0");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        Pod pod = Box("job", "echo x >/written; echo done; until test -e /signs/end; do sleep 0.1; done", main => main with
        {
            VolumeMounts = [new() { Name = "signs", MountPath = "/signs" }],
        });
        string signs = Directory.CreateDirectory(Path.Combine(drone.Directory, "signs")).FullName;
        Volume[] volumes = [new() { Name = "signs", HostPath = new() { Path = signs } }];
        drone.Queens.Put(pod with { Spec = pod.Spec with { RestartPolicy = "Never", Volumes = volumes } });
        string[] FindWritten() => [.. WritableLayers().Select(layer => $"{layer}/written").Where(File.Exists)];
        await drone.UntilAsync("the file is written", () => FindWritten().Length > 0);
        string written = FindWritten()[0];

        await File.WriteAllTextAsync(Path.Combine(signs, "end"), "");

        await drone.UntilAsync("the file is gone", () => !File.Exists(written));
        Assert.Equal("done\n", await drone.LogAsync("job/main", 1));
    }

    /// <summary>Hive's own overlays name their layers by descriptors, and keep the writable one beside the mount point.</summary>
    private static IEnumerable<string> WritableLayers()
    {
        foreach (string mount in File.ReadLines("/proc/self/mountinfo"))
        {
            if (ContainerPaths.FindUpperFolder(mount.Split(',')) is not { } layer) continue;
            bool isOwn = layer.StartsWith("/proc/", StringComparison.Ordinal);
            yield return isOwn ? Path.GetFullPath("../upper", mount.Split(' ')[4]) : layer;
        }
    }

    /// <summary>The route to a pod ends with its interface. Another one marks the address as taken.</summary>
    private static bool HasRoute(IPAddress address) => File.ReadAllText("/proc/net/route")
        .Contains($"\t{BitConverter.ToUInt32(address.GetAddressBytes()):X8}\t", StringComparison.Ordinal);

    private static bool HasStoppedPod(DroneUnderTest drone)
    {
        using var file = new FileStream(
            Path.Combine(drone.Directory, "journal", "drone.journal"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        byte[] bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return JournalCodec.Decode(bytes, out _).Any(entry => entry is JournalEntry.Remembered { Record.Stage: PodStage.Stopped });
    }

    [Fact]
    public async Task Container_has_host_aliases_a_volume_subpath_and_a_termination_message()
    {
        await engine.ImportAsync("local/pod:1", "0");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        // One stream: the engine keeps no order between two.
        Pod pod = Box("pod", "exec 2>&1; grep friend /etc/hosts; cat /part/word; echo no > /settings/word || echo read only; exit 3",
            c => c with
            {
                TerminationMessagePolicy = "FallbackToLogsOnError",
                VolumeMounts =
                [
                    new VolumeMount { Name = "settings", MountPath = "/settings" },
                    new VolumeMount { Name = "settings", MountPath = "/part/word", SubPath = "word" },
                ],
            });
        drone.Queens.ConfigMaps["settings"] = new ConfigMap
        {
            Metadata = new ObjectMeta { Name = "settings" },
            Data = StringMap.Of(("word", "hello\n")),
        };
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with
            {
                RestartPolicy = "Never",
                HostAliases = [new HostAlias { Ip = "1.2.3.4", Hostnames = ["friend"] }],
                Volumes = [new Volume { Name = "settings", ConfigMap = new ConfigMapVolumeSource { Name = "settings" } }],
            },
        });
        await drone.UntilAsync("ended", () => drone.Queens.StatusOf("pod").Phase == "Failed");
        string words = Of(drone, "pod")!.State.Terminated!.Message;
        Assert.StartsWith("1.2.3.4\tfriend\nhello\n", words, StringComparison.Ordinal);
        Assert.EndsWith("read only\n", words, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{0}")]
    [InlineData("https://{0}/v1/")]
    public async Task Image_is_pulled_with_the_login_of_a_pull_secret(string server)
    {
        await using PrivateRegistry registry = await PrivateRegistry.StartAsync();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        var login = new JsonObject { ["username"] = PrivateRegistry.User, ["password"] = PrivateRegistry.Password };
        var logins = new JsonObject { [string.Format(CultureInfo.InvariantCulture, server, registry.Host)] = login };
        string data = Convert.ToBase64String(Encoding.UTF8.GetBytes(new JsonObject { ["auths"] = logins }.ToJsonString()));
        drone.Queens.Secrets["login"] = BodyReader.Read<Secret>(
            Encoding.UTF8.GetBytes($$$"""{"metadata":{"name":"login"},"data":{".dockerconfigjson":"{{{data}}}"}}"""),
            BodyFormat.Json, strict: true).Value!;
        Pod Puller(string name) => TestPods.Shell(name, "true", c => c with { Image = registry.Image }, "Never");

        drone.Queens.Put(Puller("stranger"));
        await drone.UntilAsync("refused", () => Of(drone, "stranger")?.State.Waiting?.Reason is "ErrImagePull" or "ImagePullBackOff");
        Pod pod = Puller("member");
        drone.Queens.Put(pod with { Spec = pod.Spec with { ImagePullSecrets = [new LocalObjectReference { Name = "login" }] } });

        await drone.UntilAsync("pulled and ran", () => drone.Queens.StatusOf("member").Phase == PodPhase.Succeeded);
    }

    [Fact]
    public async Task Image_that_a_login_pulled_is_closed_to_namespaces_without_a_login()
    {
        await using PrivateRegistry registry = await PrivateRegistry.StartAsync(mark: $"{Guid.NewGuid()}");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);

        await new Images.PrivateImageScene(drone, registry).PlayAsync();
    }

    [Fact]
    public async Task Each_login_of_the_pull_secrets_is_tried_and_a_missing_secret_is_named()
    {
        await using PrivateRegistry registry = await PrivateRegistry.StartAsync();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        Secret Login(string password) => Images.PullSecretTests.SecretOf(".dockercfg",
            $$$"""{"{{{registry.Host}}}/team":{"username":"{{{PrivateRegistry.User}}}","password":"{{{password}}}"}}""");
        (drone.Queens.Secrets["old"], drone.Queens.Secrets["new"]) = (Login("outdated"), Login(PrivateRegistry.Password));
        Pod pod = TestPods.Shell("member", "true", c => c with { Image = registry.Image }, "Never");

        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with { ImagePullSecrets = [new() { Name = "gone" }, new() { Name = "old" }, new() { Name = "new" }] },
        });

        await drone.UntilAsync("pulled and ran", () => drone.Queens.StatusOf("member").Phase == PodPhase.Succeeded);
        await drone.UntilAsync("warned", () => drone.Queens.HasEventThatSays("image pull secret \"gone\""));
    }

    [Fact]
    public async Task Pod_of_a_pulled_image_shows_its_digest_and_survives_a_restart_of_the_drone()
    {
        await using PrivateRegistry registry = await PrivateRegistry.StartAsync();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        drone.Queens.Secrets["login"] = Images.PullSecretTests.SecretOf(".dockercfg",
            $$$"""{"{{{registry.Host}}}":{"username":"{{{PrivateRegistry.User}}}","password":"{{{PrivateRegistry.Password}}}"}}""");
        Pod pod = TestPods.Shell("first", "sleep 600", c => c with { Image = registry.Image });
        drone.Queens.Put(pod with { Spec = pod.Spec with { ImagePullSecrets = [new() { Name = "login" }] } });
        await drone.UntilAsync("ready", () => IsReady(drone, "first"));
        ContainerStatus before = Of(drone, "first")!;
        Assert.Equal(registry.PinnedImage, before.ImageID);

        await drone.StopAsync();
        await drone.StartAgainAsync();

        // It has no login, so it can only start from the image that the node has kept.
        drone.Queens.Put(TestPods.Shell("second", "true", c => c with { Image = before.ImageID, ImagePullPolicy = "Never" }, "Never"));
        await drone.UntilAsync("the second has run", () => drone.Queens.StatusOf("second").Phase == PodPhase.Succeeded);
        ContainerStatus after = Of(drone, "first")!;
        Assert.Equal((before.ContainerID, before.ImageID, 0, true), (after.ContainerID, after.ImageID, after.RestartCount, after.Ready));
        Assert.Equal(registry.PinnedImage, Of(drone, "second")!.ImageID);
    }

    [Fact]
    public async Task Group_of_the_pod_goes_with_the_named_user_of_the_image()
    {
        await engine.ImportAsync("local/member:1", "app");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        Pod pod = Box("member", "echo $(busybox id -u; busybox id -g) >/dev/termination-log",
            c => c with { SecurityContext = new SecurityContext { RunAsGroup = 2000 } });

        drone.Queens.Put(pod with { Spec = pod.Spec with { RestartPolicy = "Never" } });

        await drone.UntilAsync("ended", () => drone.Queens.StatusOf("member").Phase == PodPhase.Succeeded);
        Assert.Equal("1000 2000\n", Of(drone, "member")!.State.Terminated!.Message);
    }

    [Fact]
    public async Task Pod_can_share_the_processes_and_the_memory_of_the_machine()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        Pod pod = TestPods.Shell("near",
            "(busybox readlink /proc/self/ns/pid; busybox readlink /proc/self/ns/ipc) >/dev/termination-log; exit 1",
            c => c with { Image = engine.Shell }, "Never");
        drone.Queens.Put(pod with { Spec = pod.Spec with { HostPID = true, HostIPC = true } });

        await drone.UntilAsync("ended", () => drone.Queens.StatusOf("near").Phase == PodPhase.Failed);
        string own = string.Concat(new[] { "pid", "ipc" }.Select(space => new FileInfo($"/proc/self/ns/{space}").LinkTarget + "\n"));
        Assert.Equal(own, Of(drone, "near")!.State.Terminated!.Message);
    }

    [Fact]
    public async Task Probe_times_out_if_its_command_leaves_a_process_behind()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        drone.Queens.Put(TestPods.Shell("probed", "sleep 600", c => c with
        {
            Image = engine.Shell,
            ReadinessProbe = new Probe
            {
                Exec = new ExecAction { Command = ["sh", "-c", "sleep 300 & exit 0"] },
                TimeoutSeconds = 1,
                PeriodSeconds = 1,
            },
        }));

        await drone.UntilAsync("timed out", () => drone.Queens.HasEventThatSays("timed out"));
    }

    [Fact]
    public async Task Add_ons_get_logs_and_metrics_of_a_container_and_its_own_files_count_for_its_limit()
    {
        await engine.ImportAsync("local/pod:1", "0");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        drone.Queens.Put(Box("pod", "head -c 2000000 /dev/zero > /file; exec sleep 600",
            c => c with { Resources = new() { Limits = AddOns.AddOnChecks.Amounts(("ephemeral-storage", "1Mi")) } }));

        await AddOns.AddOnChecks.RunAsync(drone, "local/pod:1");

        await drone.UntilAsync("evicted", () => drone.Queens.StatusOf("pod") is { Phase: "Failed", Reason: "Evicted" });
    }

    [Fact]
    public async Task Container_cannot_fork_beyond_its_limit_and_lies_in_a_limited_group()
    {
        await engine.ImportAsync("local/pod:1", "0");
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        drone.Settings = drone.Settings.With(SettingTable.PodPidsLimit, "32");
        const string Forks = "(i=0; while [ $((i+=1)) -lt 64 ]; do sleep 600 & done; echo unlimited) 2>&1; exec sleep 600";
        drone.Queens.Put(Box("pod", Forks, c => c));

        Assert.Contains("can't fork", await drone.LogAsync("pod/main", 1), StringComparison.Ordinal);

        await drone.UntilAsync("running", () => Of(drone, "pod")?.State.Running is not null);
        string root = Directory.Exists("/sys/fs/cgroup/pids") ? "/sys/fs/cgroup/pids" : "/sys/fs/cgroup";
        string home = root + Hive.Drone.Runtimes.PidLimits.OfMachine.Home(), id = Of(drone, "pod")!.ContainerID.Split("://")[1];
        string parent = Assert.Single([home, $"{home}/{drone.NodeName}", $"{root}/hive.slice"],
            group => Directory.Exists(group) && Directory.GetDirectories(group, $"*{id}*").Length > 0);
        Assert.Matches("^[0-9]+$", await File.ReadAllTextAsync($"{parent}/pids.max"));
    }

    [Fact]
    public async Task Resource_usage_of_a_container_is_measured()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        drone.Queens.Put(TestPods.Web("web"));
        using HttpClient queen = DroneUnderTest.Client(DroneUnderTest.Signer.Issue("queen-1", "hive:queens"));
        await drone.UntilAsync("measured", async () =>
        {
            using HttpResponseMessage answer = await queen.GetAsync($"https://127.0.0.1:{drone.Daemon.Port}/stats/summary");
            return answer.IsSuccessStatusCode
                && JsonNode.Parse(await answer.Content.ReadAsStringAsync())?["pods"] is JsonArray { Count: 1 } pods
                && (long)pods[0]!["containers"]![0]!["memory"]!["workingSetBytes"]! > 0;
        });
    }

    [Fact]
    public async Task Pod_runs_by_the_runtime_of_its_class_and_a_runtime_that_the_engine_lacks_is_named()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        drone.Queens.RuntimeClasses["usual"] = new RuntimeClass { Handler = "runc" };
        drone.Queens.RuntimeClasses["odd"] = new RuntimeClass { Handler = "no-such-runtime" };
        foreach (string name in new[] { "usual", "odd", "unknown" })
        {
            Pod web = TestPods.Web(name);
            drone.Queens.Put(web with { Spec = web.Spec with { RuntimeClassName = name } });
        }
        await drone.UntilAsync("runs", () => IsReady(drone, "usual"));
        await drone.UntilAsync("the runtime is named", () => drone.Queens.HasEventThatSays("no-such-runtime"));
        await drone.UntilAsync("the class is named", () => drone.Queens.HasEventThatSays("RuntimeClass \"unknown\" not found"));
    }

    /// <summary>containerd 2.0 and later can give a pod its own users. Otherwise the pod waits, and an event names the remedy.</summary>
    [Fact]
    public async Task Root_in_a_pod_with_its_own_users_is_not_root_on_the_machine()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        var main = new Container
        {
            Name = "main",
            Image = engine.Shell,
            Command = ["sh", "-c", "cat /proc/self/uid_map > /data/map && exec sleep 1000"],
            VolumeMounts = [new VolumeMount { Name = "data", MountPath = "/data" }],
        };
        Pod pod = TestPods.Of("apart", [main]);
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with { HostUsers = false, Volumes = [new Volume { Name = "data", EmptyDir = new EmptyDirVolumeSource() }] },
        });
        bool isRefused = false;
        await drone.UntilAsync("it runs, or is told why not", () =>
        {
            isRefused = drone.Queens.HasEventThatSays("a user namespace of its own (hostUsers: false), but");
            return isRefused || drone.Queens.StatusOf("apart").Phase == PodPhase.Running;
        });
        if (isRefused)
        {
            Assert.True(drone.Queens.HasEventThatSays(engine is BuiltInEngine ? "on another node" : "containerd 2.0 or later"));
            Assert.Equal(PodPhase.Pending, drone.Queens.StatusOf("apart").Phase);
            return;
        }
        string map = Path.Combine(drone.Directory, "pods", pod.Metadata.Uid, "volumes", "data", "map");
        await drone.UntilAsync("the file is written", () => File.Exists(map) && File.ReadAllText(map).Length > 0);
        string[] ids = File.ReadAllText(map).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(("0", "65536"), (ids[0], ids[2].Trim()));
        Assert.InRange(long.Parse(ids[1], CultureInfo.InvariantCulture), 65_536, int.MaxValue);
        // Volumes keep the ids that the pod sees.
        Assert.Equal("0", (await RunAsync("stat", "-c", "%u", map)));
    }

    [Fact]
    public async Task Running_container_gets_more_memory_without_a_restart()
    {
        const string limit = "cat /sys/fs/cgroup/memory/memory.limit_in_bytes /sys/fs/cgroup/memory.max 2>/dev/null";
        static ResourceRequirements Memory(string amount) => new()
        {
            Limits = OrdinalMap.FromPairs([new KeyValuePair<string, Quantity>("memory", Quantity.Parse(amount))]),
        };
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        var main = new Container
        {
            Name = "main",
            Image = engine.Shell,
            Command = ["sh", "-c", $"while true; do {limit} > /data/limit; sleep 0.1; done"],
            Resources = Memory("64Mi"),
            VolumeMounts = [new VolumeMount { Name = "data", MountPath = "/data" }],
        };
        Pod pod = TestPods.Of("grows", [main]);
        pod = pod with { Spec = pod.Spec with { Volumes = [new Volume { Name = "data", EmptyDir = new EmptyDirVolumeSource() }] } };
        string file = Path.Combine(drone.Directory, "pods", pod.Metadata.Uid, "volumes", "data", "limit");
        drone.Queens.Put(pod);
        await drone.UntilAsync("it has 64 MiB", () => File.Exists(file) && File.ReadAllText(file).Trim() == $"{64 << 20}");

        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with { Containers = [main with { Resources = Memory("96Mi") }] },
            Status = drone.Queens.StatusOf("grows"),
        });

        await drone.UntilAsync("it has 96 MiB", () => File.ReadAllText(file).Trim() == $"{96 << 20}");
        await drone.UntilAsync("the status says so", () => $"{Of(drone, "grows")!.Resources?.Limits["memory"]}" == "96Mi");
        Assert.Equal(0, Of(drone, "grows")!.RestartCount);
    }

    [Fact]
    public async Task Container_uses_a_block_device_of_the_machine()
    {
        string file = Path.GetTempFileName();
        await File.WriteAllBytesAsync(file, [.. "first bytes"u8, .. new byte[1 << 20]]);
        string device = await RunAsync("losetup", "--find", "--show", file);
        try
        {
            await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
            var claim = new PersistentVolumeClaim
            {
                Metadata = new ObjectMeta { Name = "raw", Uid = "claim" },
                Spec = new PersistentVolumeClaimSpec { VolumeName = "disk", VolumeMode = PersistentVolumeMode.Block },
                Status = new PersistentVolumeClaimStatus { Phase = PersistentVolumeClaimPhase.Bound },
            };
            drone.Queens.Claims["raw"] = claim;
            drone.Queens.Volumes["disk"] = new PersistentVolume
            {
                Metadata = new ObjectMeta { Name = "disk" },
                Spec = new PersistentVolumeSpec
                {
                    VolumeMode = PersistentVolumeMode.Block,
                    Local = new LocalVolumeSource { Path = device },
                    ClaimRef = new ObjectReference { Uid = "claim" },
                },
            };
            Pod pod = TestPods.Shell("reader", "head -c 11 /dev/data >/dev/termination-log; sleep 1; exit 1",
                c => c with
                {
                    Image = engine.Shell,
                    VolumeDevices = [new VolumeDevice { Name = "raw", DevicePath = "/dev/data" }]
                }, "Never");
            drone.Queens.Put(pod with
            {
                Spec = pod.Spec with
                {
                    Volumes = [new Volume
                {
                    Name = "raw",
                    PersistentVolumeClaim = new PersistentVolumeClaimVolumeSource { ClaimName = "raw" },
                }],
                }
            });
            await drone.UntilAsync("read", () => drone.Queens.StatusOf("reader").Phase == PodPhase.Failed);
            Assert.Equal("first bytes", Of(drone, "reader")!.State.Terminated!.Message);
        }
        finally
        {
            await RunAsync("losetup", "--detach", device);
            File.Delete(file);
        }
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        Needs.Program(program);
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return output.Trim();
    }

    private static Pod Box(string name, string script, Func<Container, Container> change)
    {
        Container main = change(new Container { Name = "main", Image = $"local/{name}:1", Command = ["sh", "-c", script] });
        return TestPods.Of(name, [main]);
    }
}
