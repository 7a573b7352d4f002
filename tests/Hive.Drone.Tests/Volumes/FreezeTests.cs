using System.Diagnostics;
using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Hive.Images.Volumes.Snapshots;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

/// <summary>Freezes a real process in a cgroup of its own.</summary>
public sealed class FreezeTests : IDisposable
{
    private readonly string _id = $"hive-test-{Guid.NewGuid():N}";
    private readonly string _records = Directory.CreateTempSubdirectory("hive-frozen-").FullName;
    private Process? _sleeper;
    private FreezerGroup? _group;

    public void Dispose()
    {
        _group?.Thaw();
        _sleeper?.Kill();
        _sleeper?.WaitForExit();
        _sleeper?.Dispose();
        if (_group is not null) Directory.Delete(Path.GetDirectoryName(_group.SwitchFile)!);
        Directory.Delete(_records, recursive: true);
    }

    [Fact]
    public void Work_that_exceeds_the_limit_ends_the_pause_and_names_the_annotation()
    {
        FreezerGroup group = Start(prefersVersion2: false);
        var freeze = new ContainerFreeze(() => [_id], TimeSpan.FromSeconds(1), new ContainerPauses(), _records);

        PauseResult result = freeze.Pause(limit => new TaskCompletionSource().Task.Wait(limit), CancellationToken.None);

        Assert.Contains("too short. Allow more with the claim's annotation hive.io/copy-pause", result.Problem, StringComparison.Ordinal);
        Assert.False(group.IsFrozen);
        Assert.Empty(Directory.GetFiles(_records));
    }

    [Fact]
    public void Guard_thaws_while_the_drone_hangs_and_the_copy_does_not_count()
    {
        FreezerGroup group = Start(prefersVersion2: false);
        var freeze = new ContainerFreeze(() => [_id], TimeSpan.FromSeconds(1), new ContainerPauses(), _records);

        PauseResult result = freeze.Pause(_ => Assert.True(SpinWait.SpinUntil(() => !group.IsFrozen, Poll.Limit)), CancellationToken.None);

        Assert.NotNull(result.Problem);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Guard_or_the_next_drone_thaws_what_the_drone_has_left(bool prefersVersion2, bool isByNextDrone)
    {
        FreezerGroup group = Start(prefersVersion2);
        using (ThawGuard.Start([group], TimeSpan.FromHours(1), _records))
        {
            group.Freeze();
            await Poll.UntilAsync(() => group.IsFrozen, "the freeze");
            if (isByNextDrone) ThawGuard.Recover(_records);
            await Poll.UntilAsync(() => group.IsFrozen != isByNextDrone, "the state before the guard's end");
        }
        await Poll.UntilAsync(() => !group.IsFrozen, "the thaw");
    }

    [Theory]
    [InlineData("0::/system.slice/docker-abc.scope/inner\n", "/sys/fs/cgroup/system.slice/docker-abc.scope/cgroup.freeze")]
    [InlineData("6:freezer:/hive/n1/abc\n4:memory:/hive/n1/abc\n0::/\n", "/sys/fs/cgroup/freezer/hive/n1/abc/freezer.state")]
    [InlineData("6:freezer:/\n4:memory:/hive/n1/abc\n", null)]
    public void Only_the_own_group_of_a_container_is_frozen(string text, string? file) =>
        Assert.Equal(file, FreezerGroup.SwitchesIn(text, "abc").SingleOrDefault());

    [Fact]
    public async Task Probe_that_fails_because_of_a_pause_is_repeated_once()
    {
        var pauses = new ContainerPauses();
        int probes = 0;
        OrderOutcome Fail() => OrderOutcome.Refused("", $"probe {++probes}");

        OrderOutcome outcome = await pauses.ProbeAsync(
            _id, () => Task.FromResult(probes == 0 ? pauses.Run([_id], Fail, CancellationToken.None) : Fail()), CancellationToken.None);

        Assert.Equal("probe 2", outcome.Message);
    }

    private FreezerGroup Start(bool prefersVersion2)
    {
        Needs.Root();
        Needs.Program("sleep");
        string[] roots =
            [.. prefersVersion2 ? ["/sys/fs/cgroup/unified"] : Array.Empty<string>(), "/sys/fs/cgroup/freezer", "/sys/fs/cgroup"];
        string folder = Directory.CreateDirectory(Path.Combine(roots.First(Directory.Exists), _id)).FullName;
        _group = new FreezerGroup(File.Exists($"{folder}/freezer.state") ? $"{folder}/freezer.state" : $"{folder}/cgroup.freeze");
        _sleeper = Process.Start("sleep", "600");
        File.WriteAllText($"{folder}/cgroup.procs", $"{_sleeper.Id}");
        return _group;
    }
}
