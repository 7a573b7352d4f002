using Hive.Drone.Runtimes;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>The log of a container is replaced when it is full.</summary>
public sealed class LogRotationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-log-").FullName;

    private string Log => Path.Combine(_folder, "0.log");

    [Fact]
    public async Task Full_log_is_kept_as_the_older_one()
    {
        File.WriteAllText(LogFiles.Older(Log), "before");
        File.WriteAllText(Log, "full log");
        await LogFiles.RotateAsync(Log, 4, () => Task.FromResult(true));
        Assert.Equal((false, "full log", 1), (File.Exists(Log), File.ReadAllText(LogFiles.Older(Log)), Directory.GetFiles(_folder).Length));
    }

    [Fact]
    public async Task Both_logs_are_read_in_a_folder_that_is_a_link()
    {
        File.WriteAllText(LogFiles.Older(Log), "2026-01-01T00:00:00.000000000Z stdout F one\n");
        File.WriteAllText(Log, "2026-01-01T00:00:01.000000000Z stdout F two\n");
        string linked = Path.Combine(Directory.CreateSymbolicLink(Path.Combine(_folder, "link"), _folder).FullName, "0.log");

        List<string> lines = await LogFiles.ReadAsync(linked, follow: true, null, () => true, CancellationToken.None)
            .Select(line => System.Text.Encoding.UTF8.GetString(line.Text.Span)).Take(3).ToListAsync();

        Assert.Equal(["one", "two"], lines);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Log_is_rotated_later_if_its_writer_refuses_to_reopen_it(bool isSilent)
    {
        File.WriteAllText(LogFiles.Older(Log), "before");
        File.WriteAllText(Log, "full log");
        Task refused = LogFiles.RotateAsync(Log, 4,
            () => isSilent ? throw new RuntimeUnavailableException("away") : Task.FromResult(false));
        if (isSilent) await Assert.ThrowsAsync<RuntimeUnavailableException>(() => refused);
        else await refused;
        Assert.Equal(("full log", "before"), (File.ReadAllText(Log), File.ReadAllText(LogFiles.Older(Log))));

        await LogFiles.RotateAsync(Log, 4, () => Task.FromResult(true));
        Assert.Equal("full log", File.ReadAllText(LogFiles.Older(Log)));
    }

    [Fact]
    public async Task Follower_goes_on_if_the_next_file_appears_late()
    {
        static string Line(string text) => $"2026-01-01T00:00:00.000000000Z stdout F {text}\n";
        File.WriteAllText(Log, Line("one"));
        int looks = 0;
        bool HasEnded()
        {
            if (++looks == 2) File.Move(Log, LogFiles.Older(Log));
            if (looks == 4) File.AppendAllText(LogFiles.Older(Log), Line("two"));
            if (looks == 6) File.WriteAllText(Log, Line("three"));
            return looks > 6;
        }

        var lines = new List<string>();
        await foreach (LogLine line in LogFiles.ReadAsync(Log, follow: true, null, HasEnded, CancellationToken.None))
        {
            lines.Add(System.Text.Encoding.UTF8.GetString(line.Text.Span));
        }

        Assert.Equal(["one", "two", "three"], lines);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
