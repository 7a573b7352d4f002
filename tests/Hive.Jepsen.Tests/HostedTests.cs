using Hive.Jepsen.Members;
using Xunit;

namespace Hive.Jepsen.Tests;

public sealed class HostedTests : IDisposable
{
    private readonly string _logs = Directory.CreateTempSubdirectory("hive-jepsen-hosted-").FullName;

    public void Dispose() => Directory.Delete(_logs, recursive: true);

    [Theory]
    [InlineData("exec sleep 1000", false)]
    [InlineData("echo up >&2; exec sleep 1000", true)]
    [InlineData("trap 'exit 0' TERM; echo up >&2; while :; do sleep 0.01; done", false)]
    [InlineData("trap 'exit 3' TERM; echo up >&2; while :; do sleep 0.01; done", true)]
    public async Task Process_that_ends_by_SIGTERM_is_a_crash_after_its_first_output(string script, bool isCrash)
    {
        Needs.Program("kill");
        var hosted = new Hosted("it", _logs, ("/bin/sh", ["-c", script]));
        hosted.Start();
        if (script.Contains("echo up", StringComparison.Ordinal))
        {
            await Poll.UntilAsync(() => new FileInfo(hosted.Log) is { Exists: true, Length: > 0 }, "a line in the log");
        }

        await hosted.HoldDownGentlyAsync();
        await hosted.EndAsync();

        Assert.Equal(isCrash, hosted.Crashes().Count > 0);
    }

    /// <summary>
    /// For example, a member that is removed, stopped and killed by three faults at the same time.
    /// </summary>
    [Fact]
    public async Task Process_ended_by_several_faults_restarts_after_the_last_fault()
    {
        Needs.Program("kill");
        var hosted = new Hosted("it", _logs, ("/bin/sh", ["-c", "trap 'exit 0' TERM; echo up >&2; while :; do sleep 0.01; done"]));
        hosted.Start();
        await Poll.UntilAsync(() => new FileInfo(hosted.Log) is { Exists: true, Length: > 0 }, "a line in the log");

        hosted.Hold();
        hosted.LetEnd();
        Task<bool> ends = hosted.EndsByItselfAsync();
        await hosted.HoldDownGentlyAsync();
        await hosted.HoldDownAsync();
        Assert.True(await ends);
        Assert.False(hosted.HasEnded);
        hosted.LetGo();
        hosted.LetGo();
        Assert.False(hosted.IsRunning);
        hosted.LetGo();
        Assert.True(hosted.IsRunning);

        await hosted.EndAsync();
        Assert.Empty(hosted.Crashes());
    }

    [Fact]
    public async Task Process_that_was_stopped_is_no_crash_for_a_later_kill()
    {
        var hosted = new Hosted("it", _logs, ("/bin/sh", ["-c", "exit 0"]));
        hosted.Start();
        hosted.LetEnd();
        await Poll.UntilAsync(() => !hosted.IsRunning, "the end of the process");

        Assert.False(hosted.HasEnded);
        await hosted.HoldDownAsync();
        hosted.LetGo();
        await Poll.UntilAsync(() => !hosted.IsRunning, "the end of the process");
        Assert.True(hosted.HasEnded);

        await hosted.EndAsync();
        Assert.Single(hosted.Crashes());
    }

    [Fact]
    public async Task Refusal_to_start_is_a_crash_even_after_a_later_kill()
    {
        var hosted = new Hosted("it", _logs, ("/bin/sh", ["-c", "exit 2"]));
        hosted.Start();
        await Poll.UntilAsync(() => !hosted.IsRunning, "the end of the process");
        Assert.True(hosted.HasEnded);
        await hosted.HoldDownAsync();
        await hosted.EndAsync();
        Assert.Single(hosted.Crashes());
    }

    /// <summary>
    /// For example, a container engine with a service manager. The process in this test ends
    /// whenever its file is deleted.
    /// </summary>
    [Fact]
    public async Task Supervised_process_restarts_after_a_crash_but_not_during_a_fault()
    {
        string lease = Path.Combine(_logs, "lease");
        var hosted = new Hosted("it", _logs, ("/bin/sh",
            ["-c", $"touch {lease}; echo up >&2; while [ -e {lease} ]; do sleep 0.01; done; exit 1"]), isKeptUp: true);
        hosted.Start();
        for (int starts = 1; starts <= 3; starts++)
        {
            await Poll.UntilAsync(() => Starts() >= starts, "the next start");
            Assert.Equal(starts, Starts());
            File.Delete(lease);
        }
        await Poll.UntilAsync(() => Starts() == 4, "the fourth start");

        await hosted.HoldDownAsync();
        Assert.False(hosted.IsRunning);
        hosted.LetGo();
        await Poll.UntilAsync(() => Starts() == 5, "the fifth start");
        hosted.Hold();
        File.Delete(lease);
        await Poll.UntilAsync(() => !hosted.IsRunning, "the end of the process");
        hosted.LetGo();
        await Poll.UntilAsync(() => Starts() == 6, "the sixth start");

        await hosted.EndAsync();
        Assert.Equal(6, Starts());
        Assert.Empty(hosted.Crashes());

        int Starts() => File.Exists(hosted.Log) ? File.ReadAllText(hosted.Log).Count(c => c == '\n') : 0;
    }
}
