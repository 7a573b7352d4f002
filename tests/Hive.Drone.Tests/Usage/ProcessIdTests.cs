using Hive.Drone.Runtimes;
using Xunit;

namespace Hive.Drone.Tests.Usage;

/// <summary>The files of the controller <c>pids</c> are the same in both versions of control groups.</summary>
public sealed class ProcessIdTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("hive-pids-").FullName;

    private PidLimits Ids => new($"{_root}/groups", $"{_root}/proc");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("", "max", 30_000 - 400 - 3000)]
    [InlineData("", "1000", 1000 - 100 - 128)]
    [InlineData("/box", "500", 500 - 100 - 125)]
    [InlineData("/box", "120", 0)]
    public void Pods_get_what_the_lowest_limit_leaves_after_other_programs_and_a_reserve(string group, string limit, long forPods)
    {
        Write("proc/sys/kernel/pid_max", "30000");
        Write("proc/loadavg", "0.1 0.1 0.1 2/420 77");
        Write($"groups{group}/pids.max", limit);
        Write($"groups{group}/pids.current", "120");
        Write("groups/box/hive/pids.max", "7");
        Write("groups/box/hive/pids.current", "20");

        Assert.Equal(forPods, Ids.Confine("/box/hive").ForPods);
        Assert.Equal($"{forPods}", File.ReadAllText($"{_root}/groups/box/hive/pids.max"));
    }

    [Theory]
    [InlineData("8:pids:/box/drone", "/box/hive")]
    [InlineData("8:pids:/free", "/hive")]
    [InlineData("8:pids:/box/system.slice/hive.service", "/hive")]
    [InlineData("0::/box", "/hive")]
    public void Pods_stay_inside_a_limit_around_the_drone_if_they_outlive_it_there(string own, string home)
    {
        Write("proc/self/cgroup", own);
        Write("groups/box/pids.max", "500");

        Assert.Equal(home, Ids.Home());
    }

    private void Write(string file, string line)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_root}/{file}")!);
        File.WriteAllText($"{_root}/{file}", line + "\n");
    }
}
