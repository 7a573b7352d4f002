using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.AddOns;

public sealed class PodLogTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("hive-logs-").FullName;

    private PodLogFolders Folders => new(Path.Combine(_root, "log"));

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Add_ons_get_logs_and_metrics_of_a_process()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        await AddOnChecks.RunAsync(drone, "hive.io/host:1");
    }

    [Fact]
    public void Log_is_a_hard_link_that_follows_a_rotation_and_is_closed_to_other_users()
    {
        ContainerLog log = Log("web");
        string pod = $"{_root}/log/pods/default_web_uid-web";
        Assert.Empty(Folders.Apply("/data/one", [log]));
        File.Move(log.File, log.File + ".1");
        File.WriteAllText(log.File, "second");

        Assert.False(Folders.IsCurrent(log));
        Folders.Apply("/data/one", [log]);
        Folders.Apply("/data/one", [log with { File = "" }]);

        Assert.True(Folders.IsCurrent(log));
        Assert.Equal(("second", null), (File.ReadAllText($"{pod}/main/2.log"), new FileInfo($"{pod}/main/2.log").LinkTarget));
        Assert.False(File.GetUnixFileMode(pod).HasFlag(UnixFileMode.OtherExecute));
    }

    [Fact]
    public void Log_on_another_file_system_gets_a_symbolic_link()
    {
        Needs.Root();
        using var disk = new MountFolder();
        ContainerLog log = Log(new string('a', 253)) with { File = disk.Write("log", "far") };

        Assert.Equal([log.File], Folders.Apply("/data/one", [log]));

        Assert.True(Folders.IsCurrent(log));
        Assert.Equal("far", File.ReadAllText(Assert.Single(Directory.GetFiles($"{_root}/log/containers"))));
    }

    [Fact]
    public void Drone_and_uninstall_remove_only_their_own_entries()
    {
        string foreign = Directory.CreateDirectory($"{_root}/log/pods/default_kubelet_uid/main").FullName + "/0.log";
        File.WriteAllText(foreign, "");
        Folders.Apply("/data/one", [Log("a"), Log("b")]);
        File.CreateSymbolicLink($"{_root}/log/containers/kubelet_default_main-1.log", foreign);
        Folders.Apply("/data/two", [Log("c")]);
        Folders.Apply("/database/one", [Log("d")]);

        Folders.Apply("/data/one", [Log("a")]);
        Assert.Equal(("a c d kubelet", "a c d kubelet"), (Pods("pods", 1), Pods("containers", 0)));
        Folders.RemoveAll("/data");
        Assert.Equal(("d kubelet", "d kubelet"), (Pods("pods", 1), Pods("containers", 0)));
    }

    private string Pods(string folder, int part) => string.Join(' ', Directory.GetFileSystemEntries($"{_root}/log/{folder}")
        .Select(path => Path.GetFileName(path).Split('_')[part]).Order(StringComparer.Ordinal));

    private ContainerLog Log(string pod)
    {
        string file = Path.Combine(_root, pod);
        File.WriteAllText(file, "first");
        var container = new ObservedContainer("main", $"{pod}_main_2", 2, 0, ContainerPhase.Running);
        return new ContainerLog(ObservedPod.Absent(new PodUid($"uid-{pod[..Math.Min(pod.Length, 3)]}"), "default", pod, 0),
            container, file);
    }
}
