using Hive.Api.History;
using Hive.Api.Tests.Hosting;
using Hive.Timeline;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>The last lines of a crash can hold passwords.</summary>
public sealed class CrashEncryptionTests
{
    private static readonly string[] Lines = ["password=hunter2", "", "bye"];

    [Fact]
    public async Task Lines_are_encrypted_on_disk_and_outlive_their_first_key()
    {
        await using TimelineFixture queen = await TimelineFixture.StartAsync();
        await WriteAsync(queen, (writer, crash) => writer.Replace([crash]));
        await CheckAsync(queen, "one");

        string key = Convert.ToBase64String([.. Enumerable.Repeat((byte)2, 32)]);
        await queen.Api.Admin.AskAsync("POST /hive/v1/encryption/keys", 200, $$"""{"name":"two","key":"{{key}}"}""");
        foreach (string step in (string[])["keys/two/use", "rewrite", "keys/one/forget"])
        {
            await queen.Api.Admin.AskAsync($"POST /hive/v1/encryption/{step}", 200);
        }

        await CheckAsync(queen, "two");
    }

    [Fact]
    public async Task Plain_lines_of_an_earlier_release_are_read_and_get_encrypted()
    {
        await using TimelineFixture queen = await TimelineFixture.StartAsync();
        await WriteAsync(queen, (_, crash) => queen.Api.Timeline!.Store.Append([crash]));
        Assert.Equal(Lines, await ShownAsync(queen));
        string state = Path.Combine(queen.Folder, TimelineState.FileName);

        await queen.RestartAsync(() => File.WriteAllText(state, File.ReadAllText(state)
            .Replace("one with lines", "one", StringComparison.Ordinal)));

        await CheckAsync(queen, "one");
    }

    private static async Task WriteAsync(TimelineFixture queen, Action<TimelineWriter, TimelineRecord> write)
    {
        await queen.SettleAsync();
        var head = new RecordHead(new Position(queen.Revision, 99), DateTimeOffset.UtcNow, RecordType.Crashed, "/registry/pods/default/p");
        await queen.Api.Timeline!.RunAsync(writer => write(writer, new TimelineRecord(head) { Lines = Lines }), Poll.Limit, default);
    }

    private static async Task<IEnumerable<string>> ShownAsync(TimelineFixture queen) =>
        Assert.Single(await queen.EntriesAsync("resource=pods"))["lines"]!.AsArray().Select(line => $"{line}");

    private static async Task CheckAsync(TimelineFixture queen, string key)
    {
        Assert.Equal(Lines, await ShownAsync(queen));
        string stored = "";
        await queen.RestartAsync(() => stored = string.Concat(queen.Files.Select(File.ReadAllText)));
        Assert.DoesNotContain("hunter2", stored, StringComparison.Ordinal);
        Assert.Contains($":{key}:", stored, StringComparison.Ordinal);
    }
}
