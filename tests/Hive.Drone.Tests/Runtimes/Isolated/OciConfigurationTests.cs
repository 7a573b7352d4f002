using System.Text.Json.Nodes;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Process.Oci;
using Hive.Images.Manifests;
using Hive.Platform;
using Xunit;

namespace Hive.Drone.Tests.Runtimes.Isolated;

/// <summary>What crun and runc are told.</summary>
public sealed class OciConfigurationTests
{
    private const string Passwd = "root:x:0:0::/root:/bin/sh\n# a comment\napp:x:1000:100::/home/app:/bin/sh\n";
    private const string Groups = "users:x:100:\nstaff:x:50:other,app\n";

    private static readonly ContainerSpec Spec = new()
    {
        Pod = new PodIdentity(new PodUid("u"), "default", "web"),
        Container = "main",
        Attempt = 0,
        SpecHash = 1,
        Image = "shop",
        ImageId = "",
        Hostname = "web",
        Sandbox = new ObservedSandbox("", true, "10.0.0.2", 0),
    };

    private static readonly ImageDefaults Image =
        new() { Entrypoint = ["entry"], Arguments = ["usual"], Environment = ["A=image", "B=image"] };

    private static readonly ContainerPlace Place = new("/merged", "/hive/u", new ContainerUser(0, 0, [0], "/root"))
    {
        Network = "/net",
        Ipc = "/ipc",
        Uts = "/uts",
        AvailableCapabilities = ulong.MaxValue,
        HasSeccomp = true,
    };

    [Theory]
    [InlineData("", null, null, "0 0 0 /root")]
    [InlineData("app", null, null, "1000 100 50,100 /home/app")]
    [InlineData("1000", null, null, "1000 100 50,100 /home/app")]
    [InlineData("app:staff", null, null, "1000 50 50 /home/app")]
    [InlineData("7:8", null, null, "7 8 8 /")]
    [InlineData("app:staff", 7L, null, "7 0 0 /")]
    [InlineData("nobody", 1000L, null, "1000 100 50,100 /home/app")]
    [InlineData("app:staff", null, 9L, "1000 9 9,50 /home/app")]
    public void User_comes_from_the_pod_then_from_the_image(string image, long? user, long? group, string expected)
    {
        var found = ContainerUser.Of(Spec with { User = user, Group = group }, image, Passwd, Groups);

        Assert.Equal(expected, $"{found.User} {found.Group} {string.Join(',', found.Groups)} {found.Home}");
    }

    [Theory]
    [InlineData(false, "5,50,100")]
    [InlineData(true, "5,100")]
    public void Strict_groups_leave_out_those_of_the_image(bool strict, string groups) => Assert.Equal(groups,
        string.Join(',', ContainerUser.Of(Spec with { SupplementalGroups = [5], StrictGroups = strict }, "app", Passwd, Groups).Groups));

    [Theory]
    [InlineData("nobody")]
    [InlineData("app:nogroup")]
    [InlineData("4294967296")]
    [InlineData("-1")]
    public void User_that_the_image_lacks_never_becomes_root(string image) =>
        Assert.Throws<ContainerRefusedException>(() => ContainerUser.Of(Spec, image, Passwd, Groups));

    [Theory]
    [InlineData("", "", 0xA804_25FB)]
    [InlineData("", "ALL", 0)]
    [InlineData("NET_BIND_SERVICE", "all", 0x400)]
    [InlineData("CAP_NET_ADMIN", "net_raw", 0xA804_15FB)]
    [InlineData("ALL", "CHOWN", 0x1FF_FFFF_FFFE)]
    [InlineData("SYS_TIME", "SYS_TIME", 0xA804_25FB)]
    public void Capabilities_are_the_usual_ones_with_those_of_the_pod(string add, string drop, ulong bits)
    {
        ContainerSpec spec = Spec with { AddCapabilities = [.. Words(add)], DropCapabilities = [.. Words(drop)] };

        Assert.Equal(Capabilities.Of(Spec with { Privileged = true }, bits), Capabilities.Of(spec, ulong.MaxValue));
    }

    [Theory]
    [InlineData("NET_RAWW", "there is no capability")]
    [InlineData("SYS_TIME", "the drone itself does not have")]
    public void Capability_that_cannot_be_given_is_refused(string name, string reason) => Assert.Contains(reason,
        Assert.Throws<ContainerRefusedException>(() => Capabilities.Of(Spec with { AddCapabilities = [name] }, 0xFF)).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("", "", "entry usual")]
    [InlineData("", "own", "entry own")]
    [InlineData("run", "", "run")]
    public void Command_of_the_pod_replaces_that_of_the_image(string command, string arguments, string line) =>
        Assert.Equal(line, Joined(Of(Spec with { Command = [.. Words(command)], Arguments = [.. Words(arguments)] })["process"]!["args"]));

    [Fact]
    public void Variables_of_the_pod_win_over_those_of_the_image() =>
        Assert.Equal($"A=image B=pod HOME=/root HOSTNAME=web PATH={ContainerProgram.UsualPath}",
            Joined(Of(Spec with { Environment = [new("B", "pod")] })["process"]!["env"]));

    [Fact]
    public void Container_joins_the_namespaces_of_its_pod_unless_it_asks_for_those_of_the_machine()
    {
        static string Namespaces(JsonObject configuration) =>
            string.Join(' ', configuration["linux"]!["namespaces"]!.AsArray().Select(space => $"{space!["type"]}{space["path"]}"));

        Assert.Equal("mount pid cgroup network/net ipc/ipc uts/uts", Namespaces(Of(Spec, Place with { HasUnifiedControlGroups = true })));
        Assert.Equal("mount pid/other network/net ipc/ipc uts/uts", Namespaces(Of(Spec, Place with { Processes = "/other" })));
        JsonObject near = Of(Spec with { HostPid = true }, Place with { Network = null, Ipc = null, Uts = null });
        Assert.Equal(("mount", null, "{}"), (Namespaces(near), near["hostname"], near["linux"]!["sysctl"]!.ToJsonString()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Only_a_privileged_container_is_without_masks_filter_and_device_rules(bool privileged)
    {
        JsonObject configuration = Of(Spec with { Privileged = privileged });

        JsonNode linux = configuration["linux"]!;
        Assert.Equal(privileged, !Joined(linux["maskedPaths"]).Contains("/proc/kcore", StringComparison.Ordinal));
        Assert.Equal(privileged, !Joined(linux["readonlyPaths"]).Contains("/proc/sys", StringComparison.Ordinal));
        Assert.Equal(privileged, linux["seccomp"] is null);
        Assert.Equal(privileged, (bool)linux["resources"]!["devices"]![0]!["allow"]!);
        Assert.EndsWith(privileged ? "rw" : "ro", Joined(MountAt(configuration, "/sys")["options"]), StringComparison.Ordinal);
    }

    [Fact]
    public void Read_only_device_may_not_be_written()
    {
        JsonObject configuration = Of(Spec, Place with { Devices = [(new DeviceFile("/dev/data", true, 7, 1, default, 0, 0), true)] });

        Assert.Equal("""{"allow":true,"type":"b","major":7,"minor":1,"access":"rm"}""",
            configuration["linux"]!["resources"]!["devices"]![1]!.ToJsonString());
    }

    [Fact]
    public void Mounts_of_the_pod_replace_defaults_and_parents_come_first()
    {
        ContainerSpec spec = Spec with
        {
            Mounts =
            [
                new MountSpec("/inner", "/data/a/b", true, true) { RecursiveReadOnly = true },
                new MountSpec("/outer", "/data/", false, true, Propagation: "rslave"),
                new MountSpec("/memory", "/dev/shm", false, true),
            ],
        };

        JsonObject configuration = Of(spec, Place with { DefaultMounts = [new MountSpec("/usual", "/dev/shm", false, true)] });

        Assert.Equal("/proc /dev /sys /data /dev/pts /dev/mqueue /dev/shm /sys/fs/cgroup /data/a/b",
            string.Join(' ', configuration["mounts"]!.AsArray().Select(mount => mount!["destination"])));
        Assert.Equal("/memory", (string?)MountAt(configuration, "/dev/shm")["source"]);
        Assert.Equal("rbind rprivate ro rro", Joined(MountAt(configuration, "/data/a/b")["options"]));
        Assert.Equal("rslave", (string?)configuration["linux"]!["rootfsPropagation"]);
    }

    [Theory]
    [InlineData("", "read", true)]
    [InlineData("", "mount", false)]
    [InlineData("", "clone3", false)]
    [InlineData("SYS_ADMIN", "mount", true)]
    [InlineData("ALL", "keyctl", false)]
    public void Default_filter_follows_the_capabilities(string added, string call, bool allowed)
    {
        JsonNode rule = Of(Spec with { AddCapabilities = [.. Words(added)] })["linux"]!["seccomp"]!["syscalls"]![0]!;

        Assert.Equal(("SCMP_ACT_ALLOW", allowed), ((string?)rule["action"], Words(Joined(rule["names"])).Contains(call)));
    }

    [Fact]
    public void Filter_of_the_pod_replaces_the_default_and_a_broken_one_is_refused()
    {
        const string Own = """{"defaultAction":"SCMP_ACT_LOG"}""";

        Assert.Equal(Own, Of(Spec with { SeccompProfile = Own })["linux"]!["seccomp"]!.ToJsonString());
        Assert.Null(Of(Spec with { SeccompProfile = "" })["linux"]!["seccomp"]);
        Assert.Throws<ContainerRefusedException>(() => Of(Spec with { SeccompProfile = "{}" }));
        Assert.Throws<ContainerRefusedException>(() => Of(Spec with { SeccompProfile = "{" }));
    }

    [Theory]
    [InlineData("0::/system.slice/hive-drone@a.service/drone\n",
        "/system.slice/hive-drone@a.service /system.slice/hive-drone@a.service/pods")]
    [InlineData("0::/system.slice/hive-drone@a.service\n", " /hive /hive/a")]
    [InlineData("", " /hive /hive/a")]
    public void Control_groups_lie_below_the_unit_if_the_drone_has_a_subgroup(string own, string levels) =>
        Assert.Equal(levels, string.Join(' ', ControlGroups.LevelsOf(own, "a")));

    [Theory]
    [InlineData("cpuset cpu io memory hugetlb pids\n", "+cpu +io +memory +pids")]
    [InlineData("cpu pids\n", "+cpu +pids")]
    [InlineData("cpu\n", "+cpu")]
    public void Controllers_for_memory_and_disks_are_enabled_if_the_kernel_offers_them(string offered, string enabled)
    {
        DirectoryInfo group = Directory.CreateTempSubdirectory("hive-group-");
        File.WriteAllText($"{group}/cgroup.controllers", offered);

        ControlGroups.EnableControllers(group.FullName);

        Assert.Equal(enabled, File.ReadAllText($"{group}/cgroup.subtree_control").Trim());
        group.Delete(recursive: true);
    }

    [Theory]
    [InlineData("SIGQUIT", 3)]
    [InlineData("winch", 28)]
    [InlineData("2", 2)]
    [InlineData("SIGRTMIN+3", 37)]
    [InlineData("", 15)]
    public void Stop_signal_is_read_as_images_write_it(string written, int number) => Assert.Equal(number, SignalNumbers.Of(written));

    [Theory]
    [InlineData(null, false, "usual")]
    [InlineData(null, true, null)]
    [InlineData("unconfined", false, null)]
    [InlineData("own", false, "own")]
    public void Container_gets_the_default_AppArmor_profile_unless_it_opts_out(string? asked, bool isPrivileged, string? given)
    {
        JsonObject made = Of(Spec with { AppArmorProfile = asked, Privileged = isPrivileged }, Place with { DefaultProfile = "usual" });

        Assert.Equal(given, (string?)made["process"]!["apparmorProfile"]);
    }

    [Theory]
    [InlineData("{\"msg\":\"old\",\"level\":\"error\"}\n{\"msg\":\"no file\",\"level\":\"error\"}\n")]
    [InlineData("{\n  \"msg\": \"no file\",\n  \"level\": \"error\"\n}\n{\n  \"msg\": \"note\",\n  \"level\": \"warning\"\n}\n")]
    public void Last_error_is_found_in_entries_of_one_or_several_lines(string log) => Assert.Equal("no file", OciProgram.LastError(log));

    private static JsonObject Of(ContainerSpec spec, ContainerPlace? place = null) => OciConfiguration.Of(spec, Image, place ?? Place);

    private static JsonNode MountAt(JsonObject configuration, string target) =>
        configuration["mounts"]!.AsArray().Single(mount => (string?)mount!["destination"] == target)!;

    private static string Joined(JsonNode? array) => string.Join(' ', array!.AsArray().Select(item => (string?)item));

    private static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
